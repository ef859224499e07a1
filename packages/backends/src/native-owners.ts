import { createHash } from "node:crypto";

import type { Operation, Session, Tree } from "@meridian/tree";
import type { NativeOwner } from "./backend.ts";

/** Prefix of the secret of a proxy session, which represents a lease or session in a backend. */
const mark = Buffer.from("natv");
/** Minimum timeout of a proxy session. The leader renews these sessions once a second. */
const timeoutMsMin = 5_000;
const timeoutMsMax = 2 ** 32 - 1;

/** The backend owner that a session represents. */
export interface Proxy {
  /** Name of the root. */
  readonly root: string;
  /** See `BackendNote.store`. */
  readonly store: string;
  /** See `NativeOwner`. */
  readonly id: string;
  readonly keepsNodes: boolean;
}

/**
 * Returns the operation that opens a proxy session, which owns a native client's nodes in the tree.
 * The leader keeps the session alive while the backend confirms its owner. Afterwards it expires
 * like any other session.
 */
export function openingOf(
  { root, store }: Pick<Proxy, "root" | "store">,
  { id, timeoutMs, keepsNodes = false }: NativeOwner,
): Extract<Operation, { kind: "open-session" }> {
  const secret = Buffer.concat([mark, Buffer.from(JSON.stringify([root, store, id, keepsNodes]))]);
  const session = Number(createHash("sha256").update(secret).digest().readBigUInt64BE() >> 12n) + 1;
  const bounded = Math.min(Math.max(timeoutMs, timeoutMsMin), timeoutMsMax);
  return { kind: "open-session", session, secret, timeoutMs: bounded };
}

/** The native owner that a session represents; undefined if it belongs to a Meridian client. */
export function proxyOf(session: Pick<Session, "secret"> | undefined): Proxy | undefined {
  if (session === undefined || mark.some((byte, at) => session.secret[at] !== byte)) {
    return undefined;
  }
  const text = Buffer.from(session.secret).toString("utf8", mark.byteLength);
  try {
    const [root, store, id, keeps] = (JSON.parse(text) as readonly unknown[]).map(String);
    if (id === undefined) return undefined;
    return { root: root ?? "", store: store ?? "", id, keepsNodes: keeps === "true" };
  } catch {
    // Clients choose their own secrets, so an ordinary secret may start with the same prefix.
    return undefined;
  }
}

/** The sessions that represent native owners of nodes below a root, each with one of its nodes. */
export function* holdersOf(
  tree: Tree,
  root: string,
): Generator<Proxy & { readonly session: number; readonly path: string }, undefined> {
  for (const session of tree.sessions()) {
    const proxy = proxyOf(session);
    if (proxy?.root !== root) continue;
    const [path] = session.ephemerals;
    if (path !== undefined) yield { ...proxy, session: session.id, path };
  }
  return undefined;
}
