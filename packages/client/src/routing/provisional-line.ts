import { Consistency, MeridianError } from "@meridian/wire";
import { receiptsDraft } from "../operations/draft.ts";
import type { Answer } from "../operations/result.ts";
import { type AskedAtHome, HomeCall } from "./home-call.ts";
import { type AskedEither, EitherWrite } from "./provisional-write.ts";
import type { RouterContext } from "./router-context.ts";

/** How long a write waits at its home before the caller's region is asked again. */
const openPollMs = 1_000;
/** The same, for a write that its home has failed, or that waits for earlier ones to settle. */
const idlePollMs = 100;
/** Deadline for the question whether a write has settled. */
const questionMs = 2_000;
/** How long a call that only the home can serve waits for pending writes to settle. */
const settlingMs = 2_000;

/**
 * A client's open writes to the provisional zones of one home, in call order. The oldest is offered
 * to the caller's region. If the region stands in for the home, the others follow it there.
 * Otherwise they all go home, once the writes that the region has taken have settled. So no write
 * overtakes an earlier one when a partition begins or ends.
 *
 * The client's other calls to that home keep their place among them. Otherwise the release of a
 * lock would overtake the write that it protects, and a strict read would miss that write.
 */
export class ProvisionalLine {
  readonly #context: RouterContext;
  readonly #open = new Set<EitherWrite>();
  readonly #calls = new Set<HomeCall>();
  /** The writes and calls that have not been sent home. */
  #fresh: (EitherWrite | HomeCall)[] = [];
  #isOffering = false;
  /** Whether the region has taken or judged the last write that it was offered. */
  isStandingIn = false;
  /** The receipt of the last write that the region has taken; "" once that has settled. */
  #unsettled = "";
  /** When the region was last asked whether that write has settled. */
  #askedAtMs = -Infinity;
  #cancelPoll: (() => void) | undefined;

  constructor(context: RouterContext) {
    this.#context = context;
  }

  /** Whether a call that went home now could overtake a write. */
  get isBusy(): boolean {
    return this.#unsettled !== "" || this.#fresh.length > 0;
  }

  /** Sends a call home after the earlier writes, or refuses it if those do not settle soon. */
  follow(asked: AskedAtHome): void {
    if (this.#isFull) return asked.reject(this.#overloaded());
    const call = new HomeCall(this.#context.runtime, asked, this.#onEnd);
    this.#calls.add(call);
    this.#fresh.push(call);
    this.#proceed();
  }

  /** Takes a write, or refuses it as a pipeline does if too many are open. */
  add(asked: AskedEither): void {
    if (this.#isFull) return asked.reject(this.#overloaded());
    const resolve = (answer: Answer): void => {
      if (answer.response.receiptId !== "") this.#unsettled = answer.response.receiptId;
      asked.resolve(answer);
    };
    const write = new EitherWrite(this.#context, { ...asked, resolve }, this.#onChange);
    this.#open.add(write);
    this.#fresh.push(write);
    this.#proceed();
  }

  get #count(): number {
    return this.#open.size + this.#calls.size;
  }

  get #isFull(): boolean {
    return this.#count >= this.#context.limits.outstandingMax;
  }

  #overloaded(): MeridianError {
    const message = `${this.#count} writes to provisional zones are outstanding`;
    return new MeridianError("OVERLOADED", message, { retryAfterMs: idlePollMs });
  }

  readonly #onEnd = (call: HomeCall): void => {
    this.#calls.delete(call);
    if (this.#count === 0) this.#cancelPoll?.();
  };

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
    const triedAtMs =
      oldest?.triedAtMs ?? (isHeld && this.#calls.size > 0 ? this.#askedAtMs : undefined);
    const waitMs = triedAtMs === undefined ? pollMs : triedAtMs + pollMs - runtime.nowMs();
    this.#cancelPoll?.();
    this.#cancelPoll = undefined;
    if (waitMs <= 0) return void this.#offer(oldest);
    if (this.#count > 0) this.#cancelPoll = runtime.after(waitMs, this.#proceed);
    if (!isHeld) for (const write of this.#fresh.splice(0)) write.sendHome();
  };

  #oldest(): EitherWrite | undefined {
    for (const write of this.#open) if (write.isOfferable) return write;
    return undefined;
  }

  async #offer(oldest: EitherWrite | undefined): Promise<void> {
    this.#isOffering = true;
    if (oldest !== undefined) this.isStandingIn = await oldest.offer();
    if (oldest !== undefined && this.isStandingIn) {
      if (this.#unsettled !== "") for (const call of this.#calls) call.refuse();
      const others = [...this.#open].filter(({ isOfferable }) => isOfferable);
      await Promise.all(others.map((write) => write.offer()));
    } else if (this.#unsettled !== "") await this.#askAboutSettling();
    this.#fresh = this.#fresh.filter(({ isOver }) => !isOver);
    this.#isOffering = false;
    this.#proceed();
  }

  /** Ends the hold if the writes have settled, or else the calls that must not wait longer. */
  async #askAboutSettling(): Promise<void> {
    const { runtime, pipelines } = this.#context;
    const isPending = await this.#isPending();
    this.#askedAtMs = runtime.nowMs();
    if (!isPending) {
      this.#unsettled = "";
      this.isStandingIn = false;
      return;
    }
    const lateMs = pipelines.isCutOff() ? Infinity : this.#askedAtMs - settlingMs;
    for (const call of this.#calls) if (call.sinceMs <= lateMs) call.refuse();
  }

  /** A region that does not answer must not keep the client from a home that does. */
  #isPending(): Promise<boolean> {
    const { pipelines, runtime } = this.#context;
    const { region } = this.#context.directory();
    const asked = receiptsDraft({ id: this.#unsettled, limit: 1, after: "" });
    return new Promise((resolve) => {
      pipelines.reader({ kind: "cluster", cluster: region }).submit({
        request: { ...asked, consistency: Consistency.REGIONAL },
        isWrite: false,
        deadlineAtMs: runtime.nowMs() + questionMs,
        isFinal: true,
        origins: [region],
        settle: (_, response) => resolve(response?.receipts?.receipts[0]?.state === "PENDING"),
      });
    });
  }
}
