import type { Change } from "../change.ts";
import { dataLengthOf, type StoredValue, withStored } from "../nodes/stored-value.ts";
import { nothing, type Znode } from "../nodes/znode.ts";
import type { AccessList } from "../nodes/access-list.ts";
import type { Stat } from "../nodes/stat.ts";

/** A value with its Stat. The caller must not modify the data. */
export interface Value {
  readonly data: Uint8Array;
  /** Set if `data` is read from here at each use. */
  readonly stored?: StoredValue | undefined;
  readonly stat: Stat;
  /** Access control list of the node while it had this value. */
  readonly acl?: AccessList | undefined;
  /** Secret of the session that owned the value, if that session may have ended since. */
  readonly secret?: Uint8Array | undefined;
}

/**
 * Whether a node has a value. Nodes that exist only as ancestors of other nodes have none: they
 * were created without data and never received any.
 */
export function hasValue(node: Pick<Znode, "mode" | "dataLength" | "version">): boolean {
  if (node.dataLength > 0) return true;
  if (node.mode === "container") return false;
  return node.version > 0 || node.mode !== "persistent";
}

/** Whether the changed node has a value or, for a deletion, had one. */
export function hasValueIn(change: Change): boolean {
  const { kind, mode, stat } = change;
  const dataLength = kind === "deleted" ? stat.dataLength : dataLengthOf(change);
  return hasValue({ mode, dataLength, version: stat.version });
}

/** The value of a node, which must have one. */
export function valueOf(node: Znode): Value {
  const { stored, acl } = node;
  if (stored === undefined) return { data: node.data, stat: node.stat(), acl };
  return withStored({ data: nothing, stat: node.stat(), acl }, stored);
}

/** Copies a value with another `secret`, without reading its data. */
export function withSecret(value: Value, secret: Uint8Array | undefined): Value {
  const { stored, stat, acl } = value;
  return withStored({ data: stored ? nothing : value.data, stat, acl, secret }, stored);
}

/** Mode of a new value. `owner` is the session that owns it, or 0 for none. */
export function modeOf(data: Uint8Array, owner: number): "ephemeral" | "persistent" | "value" {
  if (owner !== 0) return "ephemeral";
  return data.byteLength === 0 ? "value" : "persistent";
}
