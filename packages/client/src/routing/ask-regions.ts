import { invalidArgument } from "@meridian/wire";
import type { OperationOptions, Router } from "./router.ts";

/** Timeout for regions other than the caller's, which may be cut off. */
const elsewhereMs = 2_000;

/** Options of a list that is gathered from all regions. */
export interface GatherOptions extends OperationOptions {
  /** Called for each other region that did not respond, and whose entries may thus be missing. */
  readonly onUnanswered?: ((region: string, error: Error) => void) | undefined;
  /**
   * Called for each page from which a region has left entries out. The cause is "residency" if they
   * may not enter the caller's region, or "dropped" if the oldest were deleted to free space.
   */
  readonly onOmitted?: ((region: string, cause: string) => void) | undefined;
}

/**
 * Queries the named region, or all regions. Unreachable regions other than the caller's are
 * skipped, and reported to `onUnanswered`.
 * @throws {MeridianError} BAD_ARGUMENTS for an invalid limit or id.
 */
export async function askRegions<T, Options extends GatherOptions>(
  router: Pick<Router, "region" | "regions">,
  options: Options & {
    readonly region?: string | undefined;
    readonly limit?: number | undefined;
    readonly id?: string | undefined;
  },
  ask: (region: string, options: Options) => Promise<T>,
): Promise<readonly T[]> {
  const { limit = 1, id = "" } = options;
  if (typeof id !== "string") throw invalidArgument("id must be a string", id);
  if (limit !== Infinity && !(Number.isSafeInteger(limit) && limit >= 1)) {
    throw invalidArgument("limit must be a positive integer", limit);
  }
  if (options.region !== undefined) return [await ask(options.region, options)];
  const others = router.regions.filter((region) => region !== router.region);
  const deadlineMs = Math.min(options.deadlineMs ?? elsewhereMs, elsewhereMs);
  const asked = others.map((region) => {
    return ask(region, { ...options, deadlineMs }).then(
      (found) => [found],
      (error: unknown) => {
        options.onUnanswered?.(region, error as Error);
        return [];
      },
    );
  });
  return [await ask(router.region, options), ...(await Promise.all(asked)).flat()];
}

/** A list from all regions. `partial` names those that did not respond, or left entries out. */
export type Gathered<T> = readonly T[] & { readonly partial?: readonly string[] };

/** Runs `list`, and marks its result with the regions that it reports to the callbacks. */
export async function gathered<T, Options extends GatherOptions>(
  options: Options,
  list: (options: Options) => Promise<T[]>,
): Promise<Gathered<T>> {
  const regions = new Set<string>();
  const noting =
    <Cause>(tell: ((region: string, cause: Cause) => void) | undefined) =>
    (region: string, cause: Cause): void => {
      regions.add(region);
      tell?.(region, cause);
    };
  const onUnanswered = noting(options.onUnanswered);
  const onOmitted = noting(options.onOmitted);
  const entries = await list({ ...options, onUnanswered, onOmitted });
  if (regions.size === 0) return entries;
  // Not enumerable, so that the list still equals a plain array.
  return Object.defineProperty(entries, "partial", { value: [...regions].sort() });
}
