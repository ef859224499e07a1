import { keepsSiblings } from "@meridian/merge";
import { isWithin, type Loss, type Tree } from "@meridian/tree";
import {
  type Encodable,
  type IListLosses,
  type ILostValue,
  type IResponse,
  type ISibling,
  MeridianError,
  ReplicatedValue,
} from "@meridian/wire";
import { type Reader, recordHiddenBy } from "../access/visibility.ts";
import { encodeValue } from "../codec/replicated-value-codec.ts";

/** Maximum number of lost values in one response, and the approximate limit on their size. */
const lossesMax = 1_000;
const lossBytesMax = 2 * 1024 * 1024;

/** All concurrent values of a znode, if its zone retains them and there is more than one. */
export function siblingsOf(tree: Tree, path: string): readonly Encodable<ISibling>[] {
  if (!keepsSiblings(tree.ownership(path).zone.conflict)) return [];
  const values = tree.concurrentValues(path);
  if (values.length < 2) return [];
  return values.map(({ data, region, ms: timeMs }) => ({ data, region, timeMs }));
}

/** A znode's state, which a client merges with its state in other regions. */
export function stateOf(tree: Tree, path: string): Pick<Encodable<IResponse>, "state"> {
  const value = tree.replicatedValue(path);
  return value === undefined ? {} : { state: ReplicatedValue.encode(encodeValue(value)) };
}

/**
 * A page of the divergence journal, newest first, limited to what the caller may see. Refuses with
 * COMPACTED if the entry that the page should follow is gone.
 */
export function listLosses(tree: Tree, request: IListLosses, reader: Reader): Encodable<IResponse> {
  const { path, id, after } = request;
  const limit = Math.min(request.limit === 0 ? lossesMax : request.limit, lossesMax);
  const all = [...tree.losses()].toReversed();
  const rest = lossesAfter(all, after);
  if (rest === undefined) {
    const message = "the journal no longer has the last entry of the previous page: list it again";
    return { error: new MeridianError("COMPACTED", message).toWire() };
  }
  const losses: Encodable<ILostValue>[] = [];
  const omitted: string[] = [];
  let bytes = 0;
  for (const loss of rest) {
    if ((id !== "" && loss.id !== id) || (path !== "" && !isWithin(loss.path, path))) continue;
    const cause = recordHiddenBy(tree, reader, loss);
    if (cause === "residency") omitted[0] = cause;
    if (cause !== undefined) continue;
    if (losses.length >= limit || bytes > lossBytesMax)
      return { losses: { losses, more: true, omitted } };
    losses.push(encodeLoss(loss));
    bytes += loss.data.byteLength;
  }
  if (all.some(({ followsDropped }) => followsDropped) && losses[0]?.id !== id)
    omitted.push("dropped");
  return { losses: { losses, more: false, omitted } };
}

/** The entries that follow a cursor; undefined if it names none. */
function lossesAfter(all: readonly Loss[], cursor: string): readonly Loss[] | undefined {
  const at = all.findIndex(({ id }) => id === cursor);
  return at < 0 && cursor !== "" ? undefined : all.slice(at + 1);
}

function encodeLoss({
  id,
  path,
  data,
  stamp,
  reason,
  lostTo,
  isDeletion = false,
}: Loss): Encodable<ILostValue> {
  return {
    id,
    path,
    data,
    region: stamp.region,
    timeMs: stamp.ms,
    reason,
    lostTo: lostTo.region,
    lostToTimeMs: lostTo.ms,
    isDeletion,
  };
}
