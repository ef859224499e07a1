import { markersOf, type Settlement } from "@meridian/tree";
import { CreateMode, type Encodable, type IMultiOperation, type INode } from "@meridian/wire";

/**
 * The owner's record of the last transaction that it accepted from a region. It is stored as text:
 * the index of the last write, `committed` or `merged` for that write, and the outcomes other than
 * COMMITTED as JSON.
 */
export interface Marker {
  readonly index: number;
  readonly outcomes: readonly Settlement[];
  /** Version of the marker's node; undefined if it does not exist yet. */
  readonly version: number | undefined;
}

/** The path of a region's marker in a group. */
export function markerPath(region: string, group: string): string {
  return `${markersOf(group).path}/${region}`;
}

/** Parses a marker. Markers written by earlier releases have no list of outcomes. */
export function markerOf(node: INode | undefined): Marker {
  const [, last = "0", kind, list] =
    /^(\d+) (\w+) ?(.*)$/su.exec(Buffer.from(node?.data ?? "").toString()) ?? [];
  const index = Number(last);
  const only =
    kind === "merged" ? [{ index, state: "MERGED", detail: "", lostToMs: 0 } as const] : [];
  const outcomes = list ? (JSON.parse(list) as readonly Settlement[]) : only;
  return { index, outcomes, version: node?.stat?.version };
}

/** The outcome of a write that a marker covers. */
export function outcomeIn({ outcomes }: Marker, index: number): Settlement {
  const known = outcomes.find((outcome) => outcome.index === index);
  return known ?? { index, state: "COMMITTED", detail: "", lostToMs: 0 };
}

/** Returns the operation that advances a marker, provided that the marker has not changed. */
export function markerAfter(
  path: string,
  { version }: Marker,
  settlements: readonly Settlement[],
): Encodable<IMultiOperation> {
  const { index = 0, state } = settlements.at(-1) ?? {};
  const outcomes = JSON.stringify(settlements.filter((each) => each.state !== "COMMITTED"));
  const data = Buffer.from(`${index} ${state === "MERGED" ? "merged" : "committed"} ${outcomes}`);
  return version === undefined
    ? { create: { path, data, mode: CreateMode.PERSISTENT, parents: true } }
    : { set: { path, data, version } };
}
