import { firstPathBounds, type PathBounds, pathBounds, validatePathIn } from "@meridian/zones";
import type { Change } from "./change.ts";
import type { Command, NodeOperation, Operation } from "./command.ts";
import { utf8Length } from "./utf8.ts";
import type { ValueOperation } from "./values/operation.ts";

/** Size limits for a command. They affect its outcome, so they are not configurable per member. */
export interface Bounds {
  readonly path: PathBounds;
  /** Maximum size of a node's data. */
  readonly dataBytesMax: number;
  readonly multiPartsMax: number;
  /** Maximum total size of the paths and data of a multi. */
  readonly multiBytesMax: number;
}

/** Maximum size of a node's data, equal to etcd's request limit. */
export const dataBytesMax: number = 1536 * 1024;

/** The longest TTL of a lease, about 49 days: a session's timeout in milliseconds has 32 bits. */
export const leaseSecondsMax: number = Math.floor((2 ** 32 - 1) / 1_000);

/** The current limits for commands. A multi may fill an entire log entry. */
export const bounds: Bounds = {
  path: pathBounds,
  dataBytesMax,
  multiPartsMax: Infinity,
  multiBytesMax: 2 * 1024 * 1024,
};

/**
 * The limits of the first release. Its logs contain commands that were refused
 * under these limits.
 */
export const firstBounds: Bounds = {
  path: firstPathBounds,
  dataBytesMax: 1024 * 1024,
  multiPartsMax: 128,
  multiBytesMax: 1024 * 1024,
};

/** Each component takes at least two characters, so a path of this length is within all bounds. */
const shortLengthMax = 2 * firstPathBounds.componentsMax;

/** The bounds against which every member checks a command. */
export function boundsOf({ hasFirstBounds }: Pick<Command, "hasFirstBounds">): Bounds {
  return hasFirstBounds === true ? firstBounds : bounds;
}

/** Whether the outcome of an operation may differ between `firstBounds` and `bounds`. */
export function exceedsFirstBounds(operation: Operation | NodeOperation | ValueOperation): boolean {
  const { kind } = operation;
  // Fast path for the most frequent command.
  if (kind === "set" && operation.path.length <= shortLengthMax) {
    return operation.data.byteLength > firstBounds.dataBytesMax;
  }
  if (kind === "multi" && !fitsMulti(operation.operations, firstBounds)) return true;
  if (kind === "multi" || kind === "values") return operation.operations.some(exceedsFirstBounds);
  if (kind === "seed-remote") return hasLongPath(operation.nodes);
  if (kind === "apply-remote") {
    return operation.transactions.some(({ changes }) => hasLongPath(changes));
  }
  if (!("path" in operation)) return false;
  const dataBytes = "data" in operation ? (operation.data?.byteLength ?? 0) : 0;
  const path = kind === "create" ? pathWithDigits(operation) : operation.path;
  return dataBytes > firstBounds.dataBytesMax || isLong(path);
}

/** Whether any change has a path that is too long for `firstBounds`. */
export function hasLongPath(changes: readonly Pick<Change, "path">[]): boolean {
  return changes.some(({ path }) => isLong(path));
}

/** Whether the combined parts of a multi are within the limits. */
export function fitsMulti(
  operations: readonly NodeOperation[],
  { multiPartsMax, multiBytesMax }: Bounds,
): boolean {
  let bytes = 0;
  for (const operation of operations) {
    bytes += utf8Length(operation.path);
    if ("data" in operation) bytes += operation.data.byteLength;
  }
  return operations.length <= multiPartsMax && bytes <= multiBytesMax;
}

/**
 * Returns a path of the same form as the one that a create would produce. A sequential node has
 * digits appended, which also makes a trailing slash valid.
 */
export function pathWithDigits({ path, mode }: Extract<NodeOperation, { kind: "create" }>): string {
  return mode.endsWith("sequential") ? `${path}0000000000` : path;
}

function isLong(path: string): boolean {
  if (path.length <= shortLengthMax) return false;
  return validatePathIn(path, firstPathBounds) !== validatePathIn(path, pathBounds);
}
