import { utf8Text } from "@meridian/merge";
import {
  holdsValue,
  isPart,
  isUnset,
  type Layout,
  layoutOf,
  misplacedValue,
  parentOf,
  partsSampled,
  typeOfValue,
} from "@meridian/zones";
import type { Command, NodeOperation, Operation } from "../command.ts";
import type { Failure } from "../failure.ts";
import { UnreadableValueError } from "../nodes/stored-value.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { writtenPaths } from "./withheld-writes.ts";

/**
 * Refuses an update of a counter, a set or a map that was prepared under another zone table. It
 * would write a znode in which no reader looks.
 */
export function refuseLayout(
  { zones }: State,
  { layout, operation, decided }: Pick<Command, "layout" | "operation" | "decided">,
): Failure | undefined {
  const [written] = writtenPaths(operation);
  // A backend has already committed a decided write.
  if (written === undefined || decided !== undefined) return undefined;
  const { zone } = zones.ownership(layout === "spread" ? parentOf(written) : written);
  if (layoutOf(zone) === layout) return undefined;
  const message = "the update was not applied, because its zone has changed meanwhile: repeat it";
  return { code: "STALE", message };
}

/** The refusal of an update by `refuseMisplaced`. */
export interface Misplaced {
  readonly code: "UNSUPPORTED" | "CORRUPT";
  readonly message: string;
}

/**
 * Refuses an update of a counter, a set or a map that is stored in another layout than its zone's.
 * The update would begin a second value beside it. This is checked before the update is proposed.
 */
export function refuseMisplaced(
  state: State,
  operation: Operation,
  layout: Layout,
): Misplaced | undefined {
  const write = operation.kind === "provisional" ? operation.operation : operation;
  if (write.kind !== "create" && write.kind !== "set" && write.kind !== "delete") return undefined;
  const root = state.nodes.get(layout === "spread" ? parentOf(write.path) : write.path);
  if (root === undefined) return undefined;
  const mayBeOther = layout === "spread" ? root.dataLength > 0 : root.numChildren > 0;
  if (!mayBeOther || layoutOf(state.zones.ownership(root.path).zone) !== layout) return undefined;
  try {
    return (layout === "spread" ? refuseWhole : refuseSpread)(root, write, state.regions);
  } catch (error) {
    if (!(error instanceof UnreadableValueError)) throw error;
    return { code: "CORRUPT", message: `${error.message}: replace or delete the damaged value` };
  }
}

function refuseWhole(
  root: Znode,
  write: NodeOperation,
  regions: readonly string[],
): Misplaced | undefined {
  const text = utf8Text(root.data);
  const type = typeOfValue(text);
  if (type === undefined || !holdsValue(type, text)) return undefined;
  const isOfType =
    "data" in write
      ? isPart(type, { path: write.path, text: utf8Text(write.data) }, regions)
      : type !== "counter";
  return isOfType ? misplacedValue(type, root.path, "whole") : undefined;
}

function refuseSpread(
  root: Znode,
  write: NodeOperation,
  regions: readonly string[],
): Misplaced | undefined {
  if (!("data" in write) || !hasNoValue(root)) return undefined;
  const type = typeOfValue(utf8Text(write.data));
  if (type === undefined) return undefined;
  const sample: Znode[] = [];
  root.children?.visit(undefined, (child) => sample.push(child) < partsSampled);
  const hasPart = sample.some(({ path, data }) => {
    return isPart(type, { path, text: utf8Text(data) }, regions);
  });
  return hasPart ? misplacedValue(type, root.path, "spread") : undefined;
}

/** Whether a znode has never been given a value; see `isUnset`. */
export function hasNoValue(node: Znode): boolean {
  if (node.dataLength > "{}".length) return false;
  return isUnset({ text: utf8Text(node.data), version: node.version });
}
