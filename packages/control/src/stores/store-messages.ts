import { storesPath } from "@meridian/tree";
import {
  type Encodable,
  type IStoreFacts,
  type IStoreFactsRequest,
  type IStoreStep,
  type IStoreWorkRequest,
  type IStoreWorkResponse,
  MeridianError,
} from "@meridian/wire";
import type { PlatformContext } from "../platform/platform-context.ts";

/** How long monitoring waits for the home of a store. */
const measureMs = 2_000;
/** Covers a change of zones, and a home's wait for the table. */
const workMs = 15_000;

/** Has the cluster that owns a path do some work on a store. All such work may be repeated. */
export function sendWork(
  context: PlatformContext,
  path: string,
  work: Encodable<IStoreWorkRequest>,
): Promise<IStoreWorkResponse> {
  return sendWorkTo(context, context.member.tree.ownership(path).cluster ?? "", work);
}

/** Like `sendWork`, for a cluster that need not own the store's root yet. */
export function sendWorkTo(
  { others, clock }: PlatformContext,
  cluster: string,
  work: Encodable<IStoreWorkRequest>,
): Promise<IStoreWorkResponse> {
  return others.call(
    cluster,
    ({ channel }, bounds) =>
      channel.admin("workOnStore", work, bounds) as Promise<IStoreWorkResponse>,
    { isRepeatable: true, isOwnWork: true, isDirect: true, deadlineAtMs: clock.nowMs() + workMs },
  );
}

/** Has a store's home take a step, once its table of stores is as new as this node's. */
export function askHome(
  context: PlatformContext,
  { root }: { readonly root: string },
  step: Encodable<IStoreStep> & { readonly action: "check" | "prepare" | "fill" | "advance" },
): Promise<IStoreWorkResponse> {
  const tableVersion = context.member.tree.stat(storesPath)?.version;
  return sendWork(context, root, { step: { tableVersion, ...step, root } });
}

/** Asks the home of a store for its figures. Returns undefined if no member with a leader does. */
export async function measureStore(
  { others, clock }: Pick<PlatformContext, "others" | "clock">,
  cluster: string,
  request: IStoreFactsRequest,
): Promise<IStoreFacts | undefined> {
  const kind = { isRepeatable: true, isRead: true, isLocal: true, isOwnWork: true };
  try {
    return await others.call(
      cluster,
      ({ channel }, bounds) =>
        channel.admin("measureStore", request, bounds) as Promise<IStoreFacts>,
      { ...kind, deadlineAtMs: clock.nowMs() + measureMs },
    );
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
    return undefined;
  }
}
