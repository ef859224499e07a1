import { parentOf } from "@meridian/zones";
import type { Operation } from "../command.ts";
import { lightBytesMax, weightOf } from "../nodes/weight.ts";
import type { State } from "../state.ts";
import { registerBytesAt } from "./growth.ts";
import type { Touch } from "./touches.ts";

/** The weights that commands may give to znodes, by `keyOf` their paths. See `weightOf`. */
export type Weights = ReadonlyMap<string, number>;

/** Asking an access control list takes this share of the time that its weight stands for. */
const readShare = 1 / 64;

/** A sequential znode has the key of the path that its create names. */
function keyOf(path: string): string {
  return path.replace(/\d{10}$/, "");
}

/** The weights that an operation's parts repeat, and those that they leave. */
export interface Weighing {
  readonly repeatedBytes: number;
  /** Only those of heavy znodes. */
  readonly given: Weights;
}

/**
 * Weighs the znodes that the parts of an operation change or ask. `coming` has the weights of the
 * commands before it. One part alone repeats nothing, so that any znode can be changed or deleted.
 */
export function weigh(
  state: State,
  operation: Operation,
  touches: readonly Touch[],
  coming: (key: string) => number,
): Weighing {
  const given = new Map<string, number>();
  const present = new Map<string, number>();
  const presentAt = (path: string): number => {
    const node = state.nodes.get(path);
    return node === undefined ? 0 : weightOf(node);
  };
  const weightAt = (path: string): number => {
    const key = keyOf(path);
    return Math.max(present.getOrInsertComputed(path, presentAt), given.get(key) ?? 0, coming(key));
  };
  let bytes = 0;
  for (const touch of touches) {
    const { path, effect } = touch;
    if (effect !== "create") bytes += weightAt(path);
    if (effect !== "update") bytes += readShare * weightAt(parentOf(path));
    const weight = weightGivenBy(state, touch);
    if (weight > (given.get(keyOf(path)) ?? 0)) given.set(keyOf(path), weight);
  }
  const asked = askedBy(operation);
  for (const path of asked) bytes += readShare * weightAt(path);
  const heavy = new Map(given.entries().filter(([, weight]) => weight > lightBytesMax));
  return { repeatedBytes: touches.length + asked.length > 1 ? bytes : 0, given: heavy };
}

function weightGivenBy(state: State, { path, data, accessBytes = 0 }: Touch): number {
  return accessBytes + (data === undefined ? 0 : registerBytesAt(state, path, data));
}

/** The paths that an operation checks or compares. */
function askedBy(operation: Operation): readonly string[] {
  if (operation.kind === "provisional") return askedBy(operation.operation);
  if (operation.kind !== "multi" && operation.kind !== "values") return [];
  return operation.operations.flatMap((part) => {
    const isAsked = part.kind === "check" || part.kind === "compare" || part.kind === "expect";
    return isAsked ? part.path : [];
  });
}
