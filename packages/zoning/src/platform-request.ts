import {
  type IPlatformResult,
  type IRequest,
  isBarring,
  MeridianError,
  type OperationOptions,
} from "@meridian/wire";
import type { PlatformAccess } from "./access.ts";

/** Timeout for a region that may be cut off. */
const regionMsMax = 3_000;

type Work = Pick<IRequest, "moveZone"> | Pick<IRequest, "changeRegion">;

/**
 * Requests a change, and returns the servers' verdict. Without one, it throws the error that
 * `inDoubt` makes of the cause.
 *
 * Suppose the caller loses member 1 and repeats its request at member 2, which refuses it. Member 1
 * may still make the change. So a refusal is a verdict only on the stream that was open beforehand.
 */
export async function changePlatform(
  context: PlatformAccess,
  work: Work,
  options: OperationOptions,
  inDoubt: (cause: MeridianError) => MeridianError,
): Promise<Partial<IPlatformResult>> {
  const first = await context.reachOwner(options);
  const result = await askPlatform(context, work, options).catch((error: unknown) => {
    const cause = causeOf(error, options);
    throw isBarring(cause.code) ? cause : inDoubt(cause);
  });
  const { failure, stream } = result;
  if (failure === undefined || stream === (first ?? stream)) return result;
  throw inDoubt(MeridianError.fromWire(failure));
}

/**
 * Why a request got no verdict. A caller that cancels does not stop the servers.
 * @throws an error that has not come from the request.
 */
export function causeOf(error: unknown, { signal }: OperationOptions): MeridianError {
  if (signal?.aborted === true)
    return new MeridianError("DEADLINE", "the caller canceled the request", { cause: error });
  if (error instanceof MeridianError) return error;
  throw error;
}

/** Asks the cluster that stores the zone table to move a zone or to change a region. */
export async function askPlatform(
  context: PlatformAccess,
  work: Work,
  options: OperationOptions,
): Promise<Partial<IPlatformResult> & { readonly stream: object }> {
  const { response, stream } = await context.askOwner(work, options);
  return { ...response.platform, stream };
}

/**
 * Waits until the caller's region, and the `others`, have applied a change that is complete. A
 * caller that cancels this wait still learns that the change has succeeded.
 */
export async function awaitChange(
  context: PlatformAccess,
  options: OperationOptions,
  others: readonly string[] = [],
): Promise<void> {
  try {
    await Promise.all([context.followZones(options), awaitRegions(context, others, options)]);
  } catch (error) {
    if (options.signal?.aborted !== true) throw error;
  }
}

/**
 * Waits until the given regions have applied the zone table that this client last wrote or read. A
 * region that is cut off applies it later.
 */
async function awaitRegions(
  context: PlatformAccess,
  regions: readonly string[],
  { signal }: OperationOptions,
): Promise<void> {
  const asked = regions.map(async (region) => {
    await context
      .awaitTable(region, { deadlineMs: regionMsMax, signal })
      .catch((error: unknown) => {
        if (!(error instanceof MeridianError)) throw error;
      });
  });
  await Promise.all(asked);
}
