import type { Change } from "../change.ts";
import type { Znode } from "../nodes/znode.ts";
import type { AccessList } from "../nodes/access-list.ts";
import type { Stat } from "../nodes/stat.ts";

/** A value with its Stat. The caller must not modify the data. */
export interface Value {
  readonly data: Uint8Array;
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
export function hasValueIn({ kind, mode, data, stat }: Change): boolean {
  const dataLength = kind === "deleted" ? stat.dataLength : data.byteLength;
  return hasValue({ mode, dataLength, version: stat.version });
}

/** The value of a node, which must have one. */
export function valueOf(node: Znode): Value {
  return { data: node.data, stat: node.stat(), acl: node.acl };
}

/** Mode of a new value. `owner` is the session that owns it, or 0 for none. */
export function modeOf(data: Uint8Array, owner: number): "ephemeral" | "persistent" | "value" {
  if (owner !== 0) return "ephemeral";
  return data.byteLength === 0 ? "value" : "persistent";
}
