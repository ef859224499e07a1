import { type IWriteIdentity, MeridianError } from "@meridian/wire";
import type { Settle } from "../connection/pending-request.ts";
import type { DraftRequest } from "../operations/request.ts";
import { type Answer, multiError } from "../operations/result.ts";
import { isUnavailable, reasonOf } from "./route-errors.ts";
import type { OperationOptions, RouterContext } from "./router-context.ts";
import { submitUntil } from "./submission.ts";

/** A write to a strict zone that allows provisional writes, as its caller has asked for it. */
export interface AskedEither {
  readonly request: DraftRequest;
  /** The clusters whose history the region must have, if it is to refuse the write by its data. */
  readonly origins: readonly string[];
  readonly options: OperationOptions;
  readonly deadlineAtMs: number;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  /** Routes the write to its home, and tells `write` before each cluster that it is sent to. */
  readonly sendHome: (write: EitherWrite, signal: AbortSignal) => Promise<Answer>;
}

/**
 * Deadline for an offer to the caller's region. It can be short, because that region is nearby and
 * responds quickly unless it is down too.
 */
const offerMsMax = 2_000;
const idBytes = 12;

/**
 * One write that either its home applies, or the caller's region takes provisionally.
 *
 * Suppose the home applies it, and a partition swallows the answer. The region then gets a copy
 * with the same identity, and asks the home about that before it settles the copy. A write that the
 * home may have applied is never offered without an identity, and is sent nowhere while on offer.
 */
export class EitherWrite {
  readonly #context: RouterContext;
  readonly #asked: AskedEither;
  readonly #onChange: (write: EitherWrite) => void;
  readonly #stop = new AbortController();
  readonly #cancelTimer: () => void;
  #home: "unasked" | "routed" | "sent" | { readonly answer: Answer } | { readonly error: Error } =
    "unasked";
  #identity: IWriteIdentity | undefined;
  #refusal: Error | undefined;
  #isLate = false;
  isOnOffer = false;
  isOver = false;
  /** When the write was last offered, or sent home. */
  triedAtMs: number = -Infinity;

  /** `onChange` is called when the write has ended, or its home has failed. */
  constructor(context: RouterContext, asked: AskedEither, onChange: (write: EitherWrite) => void) {
    const { runtime } = context;
    this.#context = context;
    this.#asked = asked;
    this.#onChange = onChange;
    this.#cancelTimer = runtime.after(asked.deadlineAtMs - runtime.nowMs(), () => {
      this.#isLate = true;
      this.#review();
    });
    asked.options.signal?.addEventListener("abort", this.#review);
  }

  /** Whether the home has failed without applying the write, so that only the region is left. */
  get isHomeless(): boolean {
    return (
      typeof this.#home === "object" && "error" in this.#home && isUnavailable(this.#home.error)
    );
  }

  /** Whether the region may get the write now. */
  get isOfferable(): boolean {
    if (this.isOver || this.#refusal !== undefined || this.#hasLeft) return false;
    if (this.#home !== "sent") return typeof this.#home === "string" || this.isHomeless;
    return this.#identity !== undefined && this.#regionPipeline.identitiesAfter !== undefined;
  }

  /** Sends the write to its home, unless that has been done or the write has ended. */
  sendHome(): void {
    if (this.isOver || this.#home !== "unasked") return;
    const { options, sendHome } = this.#asked;
    const { signal: own } = this.#stop;
    this.#home = "routed";
    this.triedAtMs = this.#context.runtime.nowMs();
    void sendHome(this, options.signal ? AbortSignal.any([options.signal, own]) : own)
      .then(
        (answer) => (this.#home = { answer }),
        (error: Error) => (this.#home = { error }),
      )
      .then(this.#review);
  }

  /** Records that the write goes to a cluster. Returns its identity there, if it can have one. */
  leavesFor(cluster: string): IWriteIdentity | undefined {
    const { pipelines, runtime } = this.#context;
    const after = pipelines.session(cluster).identitiesAfter;
    const id = Buffer.from(runtime.randomBytes(idBytes)).toString("base64url");
    this.#home = "sent";
    this.#identity = after && { id, region: this.#context.directory().region, after };
    return this.#identity;
  }

  /** Offers the write to the caller's region. Returns whether that stands in for the home. */
  async offer(): Promise<boolean> {
    this.isOnOffer = true;
    const outcome = await this.#askRegion();
    this.isOnOffer = false;
    this.triedAtMs = this.#context.runtime.nowMs();
    const home = this.#home;
    if (outcome instanceof Error) this.#refusal = outcome;
    else if (outcome !== undefined) {
      this.#stop.abort(new MeridianError("UNKNOWN", "the caller's region accepted the write"));
      this.#end(typeof home === "object" && "answer" in home ? home.answer : outcome);
    }
    this.#review();
    return outcome !== undefined;
  }

  get #hasLeft(): boolean {
    return this.#isLate || this.#asked.options.signal?.aborted === true;
  }

  get #regionPipeline(): ReturnType<RouterContext["pipelines"]["session"]> {
    return this.#context.pipelines.session(this.#context.directory().region);
  }

  /** Ends the write if its outcome is known. The home may still apply what the region refuses. */
  readonly #review = (): void => {
    const home = this.#home;
    const refusal = this.#refusal;
    if (this.isOver || this.isOnOffer || home === "routed" || home === "sent") return;
    if (home !== "unasked" && "answer" in home) return this.#end(home.answer);
    if (home !== "unasked" && !this.isHomeless) {
      const isInDoubt = refusal instanceof MeridianError && refusal.code === "UNKNOWN";
      return this.#end(isInDoubt ? refusal : home.error);
    }
    if (refusal !== undefined) return this.#end(refusal);
    if (!this.#hasLeft) return this.#onChange(this);
    const late = new MeridianError("DEADLINE", "timed out behind earlier writes to the zone");
    const error = home === "unasked" ? late : (home.error as MeridianError);
    this.#end(reasonOf(error, this.#asked.options.signal));
  };

  #end(outcome: Answer | Error): void {
    this.isOver = true;
    this.#cancelTimer();
    this.#asked.options.signal?.removeEventListener("abort", this.#review);
    if (outcome instanceof Error) this.#asked.reject(outcome);
    else this.#asked.resolve(outcome);
    this.#onChange(this);
  }

  /** Resolves to undefined if the region is not cut off from the home, or is unreachable too. */
  #askRegion(): Promise<Answer | Error | undefined> {
    const { request, origins, options, deadlineAtMs } = this.#asked;
    const after = this.#context.token.of(origins);
    const { region } = this.#context.directory();
    const identity = this.#home === "sent" ? this.#identity : undefined;
    return new Promise((resolve) => {
      const settle: Settle = (error, response, stream) => {
        if (error === undefined && response !== undefined && stream !== undefined) {
          resolve({ response, stream, owner: region });
        } else if (error === undefined || error.code === "MOVED" || isUnavailable(error)) {
          resolve(undefined);
        } else resolve(reasonOf(multiError(error, response), options.signal));
      };
      submitUntil(options.signal, this.#regionPipeline, {
        request: { ...request, provisional: true, identity, after },
        isWrite: true,
        deadlineAtMs: Math.min(deadlineAtMs, this.#context.runtime.nowMs() + offerMsMax),
        isFinal: true,
        origins: [],
        settle,
      });
    });
  }
}
