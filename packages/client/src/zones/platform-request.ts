import { type IPlatformResult, type IRequest, MeridianError } from "@meridian/wire";
import { zonesPath } from "@meridian/zones";
import { isBarring } from "../connection/request-error.ts";
import { existsDraft } from "../operations/draft.ts";
import { draftRequest } from "../operations/request.ts";
import type { Source } from "../operations/result.ts";
import type { Answer } from "../operations/result.ts";
import type { RecipeContext } from "../recipes/recipe-context.ts";
import { hasCode } from "../recipes/waiting/retry.ts";
import type { OperationOptions } from "../routing/router.ts";

/** Timeout for a region that may be cut off. */
const regionMsMax = 3_000;

type Work = Pick<IRequest, "moveZone"> | Pick<IRequest, "changeRegion">;

/**
 * Requests a change, and returns the servers' verdict. Without one, it throws the error that
 * `inDoubt` makes of the cause.
 *
 * Suppose the client loses member 1 and repeats its request at member 2, which refuses it. Member 1
 * may still make the change. So a refusal is a verdict only on the stream that was open beforehand.
 */
export async function changePlatform(
  context: RecipeContext,
  work: Work,
  options: OperationOptions,
  inDoubt: (cause: MeridianError) => MeridianError,
): Promise<Partial<IPlatformResult>> {
  let first = await reachPlatform(context, options);
  // After a follower's answer, the client replaces that stream with one to the leader.
  if (first?.welcome?.leader !== first?.servedBy?.node)
    first = await reachPlatform(context, options);
  const result = await askPlatform(context, work, options).catch((error: unknown) => {
    if (options.signal?.aborted === true || !(error instanceof MeridianError)) throw error;
    throw isBarring(error.code) ? error : inDoubt(error);
  });
  const { failure, stream } = result;
  if (failure === undefined || stream === (first ?? stream)) return result;
  throw inDoubt(MeridianError.fromWire(failure));
}

/** Asks the cluster that stores the zone table to move a zone or to change a region. */
export async function askPlatform(
  { router }: RecipeContext,
  work: Work,
  { deadlineMs, signal }: OperationOptions,
): Promise<Partial<IPlatformResult> & { readonly stream: Source }> {
  try {
    const { response, stream } = await router.readOwner({
      path: zonesPath,
      consistency: "strict",
      maxStalenessMs: undefined,
      deadlineMs,
      signal,
      draft: () => ({ ...draftRequest(), ...work }),
    });
    return { ...response.platform, stream };
  } catch (cause) {
    // Servers that run an older release do not recognize the request, and expect a path.
    if (!hasCode(cause, "BAD_PATH")) throw cause;
    const message =
      "the servers run an earlier release: upgrade them, or use that release's client";
    throw new MeridianError("UNSUPPORTED", message, { cause });
  }
}

/**
 * Waits until the cluster that stores the zone table answers a read. A change that is requested
 * only afterwards cannot be in doubt merely because that cluster was down all along. Returns the
 * stream of the answer, unless the read was denied.
 */
async function reachPlatform(
  { router }: RecipeContext,
  { deadlineMs, signal }: OperationOptions,
): Promise<Source | undefined> {
  try {
    const { stream } = await router.readOwner({
      path: zonesPath,
      consistency: "strict",
      maxStalenessMs: undefined,
      deadlineMs,
      signal,
      draft: () => existsDraft(zonesPath),
    });
    return stream;
  } catch (error) {
    // A denial is an answer too. The request itself is authorized by other rules.
    if (!hasCode(error, "PERMISSION_DENIED")) throw error;
    return undefined;
  }
}

/** Waits until the caller's region has applied a new zone table, unless it is cut off. */
export async function followZones(
  { client, topology }: RecipeContext,
  { deadlineMs, signal }: OperationOptions,
): Promise<void> {
  try {
    const { stat } = await client.get(zonesPath, { deadlineMs, signal, consistency: "regional" });
    await topology.reach(stat.version);
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
    await topology.refresh();
  }
}

/**
 * Waits until the given regions have applied the zone table that this client last wrote or read. A
 * region that is cut off applies it later.
 */
export async function awaitRegions(
  context: RecipeContext,
  regions: readonly string[],
  { signal }: OperationOptions,
): Promise<void> {
  const asked = regions.map(async (region) => {
    await awaitTable(context, region, { deadlineMs: regionMsMax, signal }).catch(
      (error: unknown) => {
        if (!(error instanceof MeridianError)) throw error;
      },
    );
  });
  await Promise.all(asked);
}

/** Waits until a cluster has the zone table that this client last wrote or read. */
export async function awaitTable(
  { router }: RecipeContext,
  cluster: string,
  { deadlineMs, signal }: OperationOptions,
): Promise<Answer> {
  const draft = () => existsDraft(zonesPath);
  const reading = { path: zonesPath, maxStalenessMs: undefined, deadlineMs, signal, draft };
  return await router.askCluster(cluster, { ...reading, consistency: "eventual" });
}
