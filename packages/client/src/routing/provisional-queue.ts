import { Consistency, MeridianError } from "@meridian/wire";
import { receiptsDraft } from "../operations/draft.ts";
import { regionOfReceipt } from "../operations/receipt.ts";
import type { Answer } from "../operations/result.ts";
import { type AskedAtHome, HomeCall } from "./home-call.ts";
import { type AskedEither, EitherWrite } from "./provisional-write.ts";
import type { RouterContext } from "./router-context.ts";

/** How long a write waits at its home before the caller's region is asked again. */
const openPollMs = 1_000;
/** The same, for a write that its home has failed, or that waits for earlier ones to settle. */
const idlePollMs = 100;
/** Deadline for the question whether a write has settled, and its interval while no call waits. */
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
export class ProvisionalQueue {
  readonly #context: RouterContext;
  readonly #onSettled: () => void;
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
  #isClosed = false;

  /** `onSettled` is called when all writes that the region has taken have settled. */
  constructor(context: RouterContext, onSettled: () => void = () => undefined) {
    this.#onSettled = onSettled;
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

  /** Stops waiting for writes to settle. */
  close(): void {
    this.#isClosed = true;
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
    if (this.#count === 0 && this.#unsettled === "") this.#cancelPoll?.();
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
    const isHeld = this.#unsettled !== "" && !this.#isClosed;
    const waitMs = this.#waitMs(oldest, isHeld);
    this.#cancelPoll?.();
    this.#cancelPoll = undefined;
    if (waitMs <= 0) return void this.#offer(oldest);
    if (this.#count > 0 || isHeld) this.#cancelPoll = runtime.after(waitMs, this.#proceed);
    if (!isHeld) for (const write of this.#fresh.splice(0)) write.sendHome();
  };

  /** The time until the region is asked again. */
  #waitMs(oldest: EitherWrite | undefined, isHeld: boolean): number {
    const busyMs = isHeld || oldest?.isHomeless === true ? idlePollMs : openPollMs;
    // An idle client asks too. Otherwise a later loss of its region would hold its calls for ever.
    const pollMs = oldest === undefined && this.#calls.size === 0 ? questionMs : busyMs;
    const triedAtMs = oldest?.triedAtMs ?? (isHeld ? this.#askedAtMs : undefined);
    return triedAtMs === undefined ? pollMs : triedAtMs + pollMs - this.#context.runtime.nowMs();
  }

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
      this.#onSettled();
      return;
    }
    const lateMs = pipelines.isCutOff() ? Infinity : this.#askedAtMs - settlingMs;
    for (const call of this.#calls) if (call.sinceMs <= lateMs) call.refuse();
  }

  /** A write counts as pending until its region says otherwise, or is removed or forgotten. */
  #isPending(): Promise<boolean> {
    const { pipelines, runtime, token } = this.#context;
    const region = regionOfReceipt(this.#unsettled);
    const isGivenUp = token.get(region) === undefined || !this.#context.directory().has(region);
    if (isGivenUp) return Promise.resolve(false);
    const asked = receiptsDraft({ id: this.#unsettled, limit: 1, after: "" });
    return new Promise((resolve) => {
      pipelines.reader({ kind: "cluster", cluster: region }).submit({
        request: { ...asked, consistency: Consistency.REGIONAL },
        isWrite: false,
        deadlineAtMs: runtime.nowMs() + questionMs,
        isFinal: true,
        origins: [region],
        settle: (error, response) => {
          resolve(error !== undefined || response?.receipts?.receipts[0]?.state === "PENDING");
        },
      });
    });
  }
}
