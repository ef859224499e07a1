import { MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { Settle } from "../connection/pending-request.ts";
import type { DraftRequest } from "../operations/request.ts";
import { type Answer, multiError } from "../operations/result.ts";
import { pause } from "../runtime.ts";
import { isUnavailable, reasonOf } from "./route-errors.ts";
import type { OperationOptions, RouterContext } from "./router-context.ts";
import { submitUntil } from "./submission.ts";

/** A write to a strict zone that allows provisional writes. */
export interface EitherWrite {
  readonly policy: ZonePolicy;
  readonly request: DraftRequest;
  readonly options: OperationOptions;
  readonly deadlineAtMs: number;
  /** Sends the write to the owner, with these options. */
  readonly writeAtOwner: (options: OperationOptions) => Promise<Answer>;
}

/** How often the caller's region is asked whether it is cut off from the owner of a path. */
const cutOffPollMs = 1_000;
/** The same, once the owner has failed and only the region can still take the write. */
const failedPollMs = 100;
/**
 * Deadline for querying the caller's region. It can be short, because that region is nearby and
 * responds quickly unless it is down too.
 */
const provisionalMsMax = 2_000;

/**
 * Writes at the owner, or provisionally in the caller's region if that region is cut off from the
 * owner.
 */
export async function writeEither(context: RouterContext, write: EitherWrite): Promise<Answer> {
  const { runtime } = context;
  const { policy, options, deadlineAtMs } = write;
  const taken = await writeProvisionally(context, write);
  if (taken !== undefined) return taken;
  const stop = new AbortController();
  const { signal = stop.signal } = options;
  const ending = { ...options, signal: AbortSignal.any([signal, stop.signal]) };
  let failure: unknown;
  let isOpen = true;
  const owned = write.writeAtOwner(ending);
  const ended = owned.catch((error: unknown) => {
    failure = error;
    return undefined;
  });
  void ended.finally(() => (isOpen = false));
  while (runtime.nowMs() < deadlineAtMs && !signal.aborted) {
    const waitMs = isOpen ? cutOffPollMs : Math.min(failedPollMs, deadlineAtMs - runtime.nowMs());
    const paused = pause(runtime, waitMs, ending.signal).catch(() => undefined);
    const answer = await (isUnavailable(failure) ? paused : Promise.race([ended, paused]));
    if (answer !== undefined) return answer;
    if (!isOpen && !isUnavailable(failure)) throw failure;
    if (runtime.nowMs() >= deadlineAtMs) break;
    // A counter update that was sent may have been applied, and must not be applied twice.
    if (isOpen && policy.conflict === "counter") continue;
    const late = await writeProvisionally(context, write).catch((refusal: unknown) => {
      // The owner may still apply what the region refuses, so only its failure settles that.
      return owned.catch((error: unknown) => {
        const isUnknown = refusal instanceof MeridianError && refusal.code === "UNKNOWN";
        throw isUnknown || isUnavailable(error) ? refusal : error;
      });
    });
    if (late === undefined) continue;
    stop.abort(new MeridianError("UNKNOWN", "the caller's region accepted the write"));
    return late;
  }
  return await owned;
}

/**
 * Writes provisionally in the caller's region. Returns undefined if the region is not cut off from
 * the owner, or is unreachable too.
 */
function writeProvisionally(
  context: RouterContext,
  { request, options, deadlineAtMs }: EitherWrite,
): Promise<Answer | undefined> {
  const { runtime, pipelines } = context;
  const { region } = context.directory();
  const untilMs = Math.min(deadlineAtMs, runtime.nowMs() + provisionalMsMax);
  return new Promise((resolve, reject) => {
    const settle: Settle = (error, response, stream) => {
      if (error === undefined && response !== undefined && stream !== undefined) {
        resolve({ response, stream, owner: region });
      } else if (error === undefined || error.code === "MOVED" || isUnavailable(error)) {
        resolve(undefined);
      } else reject(reasonOf(multiError(error, response), options.signal));
    };
    submitUntil(options.signal, pipelines.session(region), {
      request: { ...request, provisional: true },
      isWrite: true,
      deadlineAtMs: untilMs,
      isFinal: true,
      origins: [],
      settle,
    });
  });
}
