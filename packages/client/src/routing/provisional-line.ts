import { Consistency, MeridianError } from "@meridian/wire";
import { receiptsDraft } from "../operations/draft.ts";
import type { Answer } from "../operations/result.ts";
import { type AskedEither, EitherWrite } from "./provisional-write.ts";
import type { RouterContext } from "./router-context.ts";

/** How long a write waits at its home before the caller's region is asked again. */
const openPollMs = 1_000;
/** The same, for a write that its home has failed, or that waits for earlier ones to settle. */
const idlePollMs = 100;
/** Deadline for the question whether a write has settled. */
const questionMs = 2_000;

/**
 * A client's open writes to the provisional zones of one home, in call order. The oldest is offered
 * to the caller's region. If the region stands in for the home, the others follow it there.
 * Otherwise they all go home, once the writes that the region has taken have settled. So no write
 * overtakes an earlier one when a partition begins or ends.
 */
export class ProvisionalLine {
  readonly #context: RouterContext;
  readonly #open = new Set<EitherWrite>();
  /** The writes that have been neither offered nor sent home. */
  #fresh: EitherWrite[] = [];
  #isOffering = false;
  /** Whether the region has taken or judged the last write that it was offered. */
  isStandingIn = false;
  /** The receipt of the last write that the region has taken; "" once that has settled. */
  #unsettled = "";
  #cancelPoll: (() => void) | undefined;

  constructor(context: RouterContext) {
    this.#context = context;
  }

  /** Takes a write, or refuses it as a pipeline does if too many are open. */
  add(asked: AskedEither): void {
    if (this.#open.size >= this.#context.limits.outstandingMax) {
      const message = `${this.#open.size} writes to provisional zones are outstanding`;
      return asked.reject(new MeridianError("OVERLOADED", message, { retryAfterMs: idlePollMs }));
    }
    const resolve = (answer: Answer): void => {
      if (answer.response.receiptId !== "") this.#unsettled = answer.response.receiptId;
      asked.resolve(answer);
    };
    const write = new EitherWrite(this.#context, { ...asked, resolve }, this.#onChange);
    this.#open.add(write);
    this.#fresh.push(write);
    this.#proceed();
  }

  readonly #onChange = (write: EitherWrite): void => {
    if (write.isOver) this.#open.delete(write);
    this.#proceed();
  };

  /** Offers the writes if the oldest is due. Otherwise sends the new ones home, behind it. */
  readonly #proceed = (): void => {
    if (this.#isOffering) return;
    const { runtime } = this.#context;
    const oldest = this.#oldest();
    const isHeld = this.#unsettled !== "";
    const pollMs = isHeld || oldest?.isHomeless === true ? idlePollMs : openPollMs;
    const waitMs = oldest === undefined ? pollMs : oldest.triedAtMs + pollMs - runtime.nowMs();
    this.#cancelPoll?.();
    this.#cancelPoll = undefined;
    if (oldest !== undefined && waitMs <= 0) return void this.#offer(oldest);
    if (this.#open.size > 0) this.#cancelPoll = runtime.after(waitMs, this.#proceed);
    if (!isHeld) for (const write of this.#fresh.splice(0)) write.sendHome();
  };

  #oldest(): EitherWrite | undefined {
    for (const write of this.#open) if (write.isOfferable) return write;
    return undefined;
  }

  async #offer(oldest: EitherWrite): Promise<void> {
    this.#isOffering = true;
    this.isStandingIn = await oldest.offer();
    if (this.isStandingIn) {
      const others = [...this.#open].filter(({ isOfferable }) => isOfferable);
      await Promise.all(others.map((write) => write.offer()));
    } else if (this.#unsettled !== "" && !(await this.#isPending())) this.#unsettled = "";
    this.#fresh = this.#fresh.filter(({ isOver }) => !isOver);
    this.#isOffering = false;
    this.#proceed();
  }

  /** A region that does not answer must not keep the client from a home that does. */
  #isPending(): Promise<boolean> {
    const { pipelines, runtime } = this.#context;
    const asked = receiptsDraft({ id: this.#unsettled, limit: 1, after: "" });
    return new Promise((resolve) => {
      pipelines.session(this.#context.directory().region).submit({
        request: { ...asked, consistency: Consistency.REGIONAL },
        isWrite: false,
        deadlineAtMs: runtime.nowMs() + questionMs,
        isFinal: true,
        origins: [],
        settle: (_, response) => resolve(response?.receipts?.receipts[0]?.state === "PENDING"),
      });
    });
  }
}
