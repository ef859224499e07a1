import type { BackendChange, BackendNode } from "@meridian/backends";
import {
  type Access,
  aclAndStat,
  addWatchRequest,
  errorCode,
  names,
  nothing,
  opcode,
  pathOnly,
  pathWatch,
} from "@meridian/doors/zookeeper-protocol";

import { mapSome } from "../backend-options.ts";
import { isRefusal, type ZookeeperSocket } from "./connection.ts";
import { type KnownNode, KnownNodes } from "./known-nodes.ts";
import { isInternal, parentOf, type ZookeeperPaths } from "./paths.ts";
import { dataResponse, statResponse, type ZookeeperStat } from "./records.ts";

interface Found {
  readonly node: BackendNode;
  readonly known: KnownNode;
  readonly hasChildren: boolean;
}

/** Placeholder for a Stat that the user may not read, which can happen since ZooKeeper 3.8.4. */
const hidden: ZookeeperStat = {
  czxid: 0,
  mzxid: 0,
  pzxid: 0,
  version: 0,
  aversion: -1,
  owner: "",
  numChildren: 0,
  nextSequence: 0,
};

/** Maximum number of concurrent reads. */
const openMax = 128;
/** ZooKeeper's `AddWatchMode` for a node and all its descendants. */
const recursive = 1;
/** The ACL schemes that clients of a door can satisfy. */
const schemes: ReadonlySet<string> = new Set(["world", "digest", "sasl", "ip", "x509"]);

/**
 * Reads a subtree, then rereads the nodes named in events, because ZooKeeper events carry no data.
 */
export class ZookeeperReader {
  /** The last delivered state of each node, by ZooKeeper path. */
  readonly known: KnownNodes;
  /** Number of events since each node was read, by ZooKeeper path. */
  readonly changed: Map<string, number> = new Map();
  /** See `BackendConnection`. */
  changedAt = 0;
  /** See `BackendConnection`. */
  reserved: readonly string[] = [];
  readonly #connection: ZookeeperSocket;
  readonly #paths: ZookeeperPaths;

  constructor(connection: ZookeeperSocket, paths: ZookeeperPaths) {
    this.#connection = connection;
    this.#paths = paths;
    this.known = new KnownNodes(connection.session.slice(0, 16));
  }

  /** Sets a recursive watch. Returns false if the server is older than 3.6. */
  async watch(onChanged: () => void): Promise<boolean> {
    this.#connection.onEvent = (path) => {
      if (isInternal(path)) return;
      this.#note(path);
      onChanged();
    };
    try {
      const asked = { path: this.#paths.top, mode: recursive };
      await this.#connection.ask(opcode.addWatch, [addWatchRequest, asked], nothing);
      return true;
    } catch (error) {
      if (isRefusal(error, errorCode.unimplemented)) return false;
      throw error;
    }
  }

  /** Resolves once the server has caught up with its leader and delivered all earlier events. */
  async sync(): Promise<void> {
    await this.#connection.ask(opcode.sync, [pathOnly, { path: this.#paths.top }], pathOnly);
  }

  /** Reads all nodes, starting with the root. Changes during the scan are reported by events. */
  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    const { top } = this.#paths;
    this.known.clear();
    this.changed.clear();
    const waiting = [top];
    const reserved: string[] = [];
    this.reserved = reserved;
    const visit = async (path: string): Promise<readonly BackendNode[]> => {
      const found = await this.#nodeAt(path);
      if (found === undefined && path === top) throw new Error(`there is no node ${top}`);
      if (found === undefined) return [];
      this.known.set(path, found.known);
      for (const it of found.hasChildren ? await this.#children(path) : []) {
        if (!isInternal(it)) waiting.push(it);
        else if (it.includes("/%!")) reserved.push(this.#paths.here(it));
      }
      return [found.node];
    };
    while (waiting.length > 0) {
      yield (await Promise.all(waiting.splice(-openMax).map(visit))).flat();
    }
    return undefined;
  }

  /** Finds the changes that trigger no event: ACL changes, and changes to unreadable nodes. */
  async scan(): Promise<void> {
    const left = new Set(this.known.keys());
    const waiting = [this.#paths.top];
    const visit = async (path: string): Promise<void> => {
      const stat = await this.stat(path);
      if (stat === undefined) return;
      left.delete(path);
      const { mzxid, aversion } = this.known.get(path) ?? {};
      if (stat.mzxid !== mzxid || stat.aversion !== aversion) this.#note(path);
      if (stat.numChildren > 0) for (const it of await this.#below(path)) waiting.push(it);
    };
    while (waiting.length > 0) await Promise.all(waiting.splice(-openMax).map(visit));
    for (const path of left) this.#note(path);
  }

  /** Finds a node's children that no event has reported. */
  async discover(parent: string): Promise<void> {
    for (const path of await this.#below(parent)) if (!this.known.has(path)) this.#note(path);
  }

  /** Whether the ACLs of known nodes are unchanged, which a multi cannot check. */
  async hasSameAccess(paths: readonly string[]): Promise<boolean> {
    const known = [...new Set(paths)].filter((path) => this.known.has(path));
    const stats = await mapSome(known, (path) => this.stat(path), openMax);
    const changed = known.filter((path, place) => {
      return (stats[place] ?? this.known.get(path))?.aversion !== this.known.get(path)?.aversion;
    });
    for (const path of changed) this.#note(path);
    return changed.length === 0;
  }

  /** Delivers the changed nodes, except those whose Meridian paths match `isLater`. */
  async take(isLater?: (path: string) => boolean): Promise<Omit<BackendChange, "revision">> {
    const due = [...this.changed.keys()].filter((it) => isLater?.(this.#paths.here(it)) !== true);
    for (const path of due) this.changed.delete(path);
    const found = await mapSome(due, (path) => this.#nodeAt(path), openMax);
    const gone: string[] = [];
    const nodes: BackendNode[] = [];
    for (const [place, path] of due.entries()) {
      const known = this.known.get(path);
      const now = found[place];
      if (known !== undefined && isAnother(known, now?.known)) gone.push(this.#paths.here(path));
      if (now === undefined) this.known.delete(path);
      else {
        this.known.set(path, now.known);
        nodes.push(...newsOf(known, now));
      }
    }
    const parents = new Set(due.filter((path) => /\d{10}$/.test(path)).map(parentOf));
    const sequences = await mapSome([...parents], async (path) => {
      return { path: this.#paths.here(path), next: (await this.stat(path))?.nextSequence ?? 0 };
    });
    return { gone, nodes, sequences };
  }

  /** The Stat of a node; undefined if it does not exist. */
  stat(path: string): Promise<ZookeeperStat | undefined> {
    const asked = { path, watch: false };
    const stat = this.#connection.ask(opcode.exists, [pathWatch, asked], statResponse);
    return optional(unlessDenied(stat, hidden));
  }

  /** The data of a node; undefined if it does not exist. */
  get(path: string): Promise<ReturnType<typeof dataResponse.read> | undefined> {
    return optional(
      this.#connection.ask(opcode.getData, [pathWatch, { path, watch: false }], dataResponse),
    );
  }

  #note(path: string): void {
    this.changed.set(path, (this.changed.get(path) ?? 0) + 1);
  }

  async #below(path: string): Promise<readonly string[]> {
    return (await this.#children(path)).filter((it) => !isInternal(it));
  }

  async #children(path: string): Promise<readonly string[]> {
    const asked = { path, watch: false };
    const listing = this.#connection.ask(opcode.getChildren, [pathWatch, asked], names);
    const listed = await optional(unlessDenied(listing, undefined));
    const base = path === "/" ? "" : path;
    return (listed?.names ?? []).map((name) => `${base}/${name}`);
  }

  /** Reads a node. A node whose ACL forbids reading is treated as childless. */
  async #nodeAt(there: string): Promise<Found | undefined> {
    const connection = this.#connection;
    const path = this.#paths.here(there);
    try {
      const [found, listed] = await Promise.all([
        this.get(there),
        optional(connection.ask(opcode.getAcl, [pathOnly, { path: there }], aclAndStat)),
      ]);
      if (found === undefined || listed === undefined) return undefined;
      const { data, stat } = found;
      this.changedAt = Math.max(this.changedAt, stat.mzxid, stat.pzxid);
      const rules = accessOf(listed.acl);
      const isOpened = rules.access === undefined && stat.aversion > 0;
      const node = { ...this.#nodeOf(path, stat), data, ...rules, isOpened };
      const acl = rules.refusal === undefined ? aclText(rules.access) : undefined;
      return { node, known: { ...stat, acl }, hasChildren: stat.numChildren > 0 };
    } catch (error) {
      if (!isRefusal(error, errorCode.noAuth)) throw error;
      const stat = await this.stat(there);
      if (stat === undefined) return undefined;
      const unreadable =
        "is not readable in ZooKeeper: set the backend's `auth` to a user with read permission";
      const node = { ...this.#nodeOf(path, stat), data: new Uint8Array(0), unreadable };
      return { node, known: { ...stat, acl: undefined }, hasChildren: false };
    }
  }

  #nodeOf(path: string, stat: ZookeeperStat): Omit<BackendNode, "data"> {
    const { mzxid: revision, czxid: created, version, nextSequence } = stat;
    return { path, revision, created, version, nextSequence, owner: this.#ownerOf(stat) };
  }

  #ownerOf({ owner }: ZookeeperStat): BackendNode["owner"] {
    if (owner === "") return undefined;
    const { session, timeoutMs } = this.#connection;
    // ZooKeeper does not report other sessions' timeouts, so use this session's, which is long.
    return session.startsWith(owner)
      ? "meridian"
      : { id: `0x${owner.replace(/^0+/, "")}`, timeoutMs };
  }
}

/** Formats an ACL as `KnownNode` stores it. */
export function aclText(acl: readonly Access[] | undefined): string {
  return acl === undefined
    ? ""
    : JSON.stringify(acl.map((it) => [it.permissions, it.scheme, it.id]));
}

/**
 * Whether a node was deleted, and possibly recreated. This is undetectable if its Stat is hidden.
 */
function isAnother(known: KnownNode, now: KnownNode | undefined): boolean {
  return now === undefined || (known.czxid !== now.czxid && known.czxid !== 0 && now.czxid !== 0);
}

function newsOf(known: KnownNode | undefined, { node, known: now }: Found): BackendNode[] {
  // While the node's ACL was hidden, its data may have been hidden too.
  const wasHidden = known?.acl === undefined && known?.aversion !== now.aversion;
  if (known?.mzxid !== now.mzxid || wasHidden) return [node];
  return known.aversion === now.aversion ? [] : [{ ...node, isAccessOnly: true }];
}

function unlessDenied<Value, Other>(asked: Promise<Value>, other: Other): Promise<Value | Other> {
  return asked.catch((error: unknown) => {
    if (isRefusal(error, errorCode.noAuth)) return other;
    throw error;
  });
}

async function optional<Value>(asked: Promise<Value>): Promise<Value | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (isRefusal(error, errorCode.noNode)) return undefined;
    throw error;
  }
}

/** Returns a node's ACL, unless it is unrestricted, and any reason why it cannot be copied. */
function accessOf(access: readonly Access[]): Pick<BackendNode, "access" | "refusal"> {
  const [first, ...others] = access;
  if (others.length === 0 && first?.scheme === "world" && first.permissions === 31) return {};
  // ZooKeeper masks the hash of a password for callers without the admin permission.
  if (access.some(({ scheme, id }) => scheme === "digest" && id.endsWith(":x"))) {
    const remedy =
      "give --auth, or the backend's `auth`, a user with admin permission on it, " +
      "or the superuser";
    return { access, refusal: `has an ACL that ZooKeeper hides: ${remedy}` };
  }
  const unknown = access.find(({ scheme }) => !schemes.has(scheme));
  if (unknown === undefined) return { access };
  const refusal =
    `has an ACL with the unsupported scheme ${unknown.scheme}: ` + "change it in ZooKeeper";
  return { access, refusal };
}
