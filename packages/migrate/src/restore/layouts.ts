import { exactOf, type NodeRecord, type RestoreResult } from "@meridian/backup";
import { parseCounter, parseJson } from "@meridian/tree";
import {
  conflictOf,
  isNamedAsPart,
  layoutOf,
  misreadings,
  nameOf,
  type Ownership,
  parentOf,
  shell,
  typeOfValue,
  type ZoneTable,
} from "@meridian/zones";
import type { Unrestored } from "./table.ts";

/** The nodes of a backup, without the values that their present zones would hide. */
interface Readable extends Unrestored {
  readonly nodes: readonly NodeRecord[];
  readonly refused: RestoreResult["refused"];
}

/** A node with data, whose zone had another layout in the backup. */
interface Relaid {
  readonly path: string;
  readonly text: string;
  readonly before: Ownership;
  readonly after: Ownership;
}

/** A counter, a set or a map that a node holds, or is a part of. */
interface Value {
  readonly root: string;
  readonly type: string;
  readonly before: Ownership;
  /** False if a plain znode can look the same. */
  readonly isCertain: boolean;
}

/** How many hidden values are named one by one. */
const namedMax = 100;

/**
 * Withholds the counters, sets and maps that would read as 0 or empty, because their zone had
 * another layout in the backup. Nodes that may as well be plain stay, and each such zone is named.
 * The recipes refuse a value among them. `then` is the backup's zone table, if it has one.
 */
export function inReadableLayouts(
  nodes: readonly NodeRecord[],
  [then, now]: readonly [ZoneTable | undefined, ZoneTable],
  regions: readonly string[],
): Readable {
  const values = new Map<string, Value>();
  for (const node of nodes) {
    const value = then && relaidValue(node, [then, now], regions);
    const found = value?.isCertain ? value : (foreignShare(node, now, regions) ?? value);
    if (found !== undefined) values.set(node.path, found);
  }
  const all = [...values.values()];
  const hidden = new Map(all.filter((it) => it.isCertain).map((it) => [it.root, it]));
  const isHidden = (it: Value | undefined): boolean =>
    it !== undefined && (it.isCertain || hidden.get(it.root)?.type === it.type);
  const doubtful = new Map(all.filter((it) => !isHidden(it)).map((it) => [it.before.prefix, it]));
  const kept = nodes.filter(({ path }) => !isHidden(values.get(path)));
  const parents = new Set(hidden.size === 0 ? [] : kept.map(({ path }) => parentOf(path)));
  // The bare root of a spread value would be in the way of the zone that the remedy gives it.
  const isBare = ({ path, data = "" }: NodeRecord): boolean =>
    data === "" && hidden.has(path) && !parents.has(path);
  return {
    nodes: kept.filter((node) => !isBare(node)),
    refused: refusalsOf([...hidden.values()]),
    unrestored: [...doubtful].map(([path, value]) => ({ path, reason: warningOf(value) })),
  };
}

/** The value that a node belongs to, if its zone had another layout in the backup. */
function relaidValue(
  { path, data = "" }: NodeRecord,
  [then, now]: readonly [ZoneTable, ZoneTable],
  regions: readonly string[],
): Value | undefined {
  const before = then.ownership(path);
  const after = now.ownership(path);
  if (data === "" || layoutOf(before) === layoutOf(after)) return undefined;
  const node = { path, text: Buffer.from(data, "base64").toString(), before, after };
  const value = layoutOf(before) === "whole" ? wholeValue(node) : spreadValue(node, regions);
  return value && then.ownership(value.root).zone === before.zone ? value : undefined;
}

/**
 * The counter of a share that a region of another platform has written, where the present zone
 * keeps counters in one znode. A reader knows a share by its region's name, so it would read 0.
 */
function foreignShare(
  node: NodeRecord,
  now: ZoneTable,
  regions: readonly string[],
): Value | undefined {
  const { path, data = "" } = node;
  const after = now.ownership(path);
  if (layoutOf(after) !== "whole" || regions.includes(nameOf(path))) return undefined;
  if (typeOfValue(Buffer.from(data, "base64").toString()) !== "counter") return undefined;
  if (exactOf(node).stamp?.region !== nameOf(path)) return undefined;
  const before = { ...after, consistency: "eventual", conflict: "lww" } as const;
  return { root: parentOf(path), type: "counter", before, isCertain: true };
}

/** A zone's policy tells the type of each value. Elsewhere, only the SDK's marks prove one. */
function wholeValue({ path: root, text, before }: Relaid): Value | undefined {
  const policy = conflictOf(before.zone) ?? "";
  if (policy in misreadings) return { root, type: policy, before, isCertain: true };
  const type = typeOfValue(text);
  const isCertain = (parseCounter(text)?.marks.length ?? 0) > 0;
  return type && { root, type, before, isCertain };
}

/**
 * A share is certain if it has the SDK's marks, and an element if its name is escaped JSON. As in
 * `zone put`, the name alone suffices under the policy of that type. Any JSON can be a field.
 */
function spreadValue(node: Relaid, regions: readonly string[]): Value | undefined {
  const { path, text, before, after } = node;
  const value = (type: string, isCertain: boolean): Value => {
    return { root: parentOf(path), type, before, isCertain };
  };
  const counter = parseCounter(text);
  if (counter !== undefined && counter.marks.length > 0) return value("counter", true);
  if (parseJson(text) === undefined) return undefined;
  if (counter !== undefined && isNamedAsPart("counter", node, regions))
    return value("counter", after.conflict === "counter");
  if (isNamedAsPart("set", node, regions))
    return value("set", after.conflict === "set" || nameOf(path) !== text);
  return value("map", false);
}

function refusalsOf(hidden: readonly Value[]): Readable["refused"] {
  return hidden.slice(0, namedMax).map(({ root: path, type, before }, place) => {
    const others = place === namedMax - 1 ? hidden.length - namedMax : 0;
    const skipped = others === 0 ? "skipped" : `skipped with ${others} more`;
    const reason =
      `${skipped}: ${misreadings[type]}, because ${changeOf(before)}. Run ` +
      shell`\`meridian zone put ${path} ${flagsOf(before)}\`, then restore again`;
    return { path, reason };
  });
}

function warningOf({ before }: Value): string {
  return (
    `a counter, set or map that is restored here is refused when it is used, because ` +
    `${changeOf(before)}. Plain znodes are not affected. For each such value, delete its PATH, ` +
    shell`run \`meridian zone put PATH ${flagsOf(before)}\`, and restore again`
  );
}

function changeOf(before: Ownership): string {
  const places = ["one znode", "child znodes"];
  const [old, now] = layoutOf(before) === "whole" ? places : places.toReversed();
  return `the backup's zone kept it in ${old}, and the present kind or policy looks in ${now}`;
}

/** The flags of `zone put` for a zone with the backup's layout. */
function flagsOf(before: Ownership): readonly string[] {
  const { consistency, conflict, home } = before;
  if (consistency === "strict") return ["--consistency", "strict"];
  if (consistency === "regional") return ["--consistency", "regional", "--home", String(home)];
  const policy = layoutOf(before) === "whole" ? String(conflict) : "lww";
  return ["--consistency", "eventual", "--conflict", policy];
}
