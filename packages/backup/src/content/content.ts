import { OperatorError } from "@meridian/input";
import { accountsName, type ContentSource } from "@meridian/tree";
import type { IStat, IStoreLease, IStoreNode } from "@meridian/wire";

/** A node of a store, with its path below the root, and the zxids that clients saw. */
export interface ContentNode extends Omit<IStoreNode, "stat"> {
  readonly stat: Pick<
    IStat,
    "czxid" | "mzxid" | "pzxid" | "ctimeMs" | "mtimeMs" | "version" | "cversion" | "aversion"
  >;
}

/** All that a store held at one moment, as `sendContent` takes it. */
export interface Content {
  readonly protocol: "etcd" | "zookeeper";
  /** The highest revision or zxid that the source's clients may have seen. */
  readonly revision: number;
  readonly sequenceGaps: number;
  readonly nodes: readonly ContentNode[];
  readonly leases: readonly IStoreLease[];
  /** The store that it comes from, if that is known. */
  readonly source?: ContentSource | undefined;
  /** Whether it comes from a store that it does not name. */
  readonly hidesSource?: boolean | undefined;
  /** Number of ephemeral znodes, or keys of unknown leases, that are left out. */
  readonly skipped: number;
  /** Sentences for the operator on how the content may differ from its source. */
  readonly warnings: readonly string[];
}

/** Options for reading a store's content. */
export interface ContentOptions {
  /** Finds the timeouts of the platform's open sessions, by id, for leases without a record. */
  readonly findTimeouts?: (() => Promise<ReadonlyMap<number, number>>) | undefined;
}

/** How many revisions a source may have issued after its backup or snapshot. */
export const revisionMargin: number = 2 ** 30;

/** Path of an etcd store's users and roles in its content. */
export const accountsPath: string = `/${accountsName}`;

/** Replaces the key that signs users' bearer tokens, so that no other store accepts them. */
export function withTokenKey(content: Content, key: Uint8Array): Content {
  if (content.protocol !== "etcd") return content;
  const secret = Buffer.from(key).toString("base64");
  const nodes = content.nodes.map((node) => {
    if (node.path !== accountsPath) return node;
    const accounts = accountsIn(node.data);
    return { ...node, data: Buffer.from(JSON.stringify({ ...accounts, secret })) };
  });
  return { ...content, nodes };
}

/** Parses a store's users and roles. @throws {OperatorError} if they are damaged. */
export function accountsIn(data: Uint8Array): Record<string, unknown> {
  try {
    return { ...(JSON.parse(Buffer.from(data).toString()) as object) };
  } catch {
    throw new OperatorError("CORRUPT", `the store's ${accountsName} has no users and roles`);
  }
}
