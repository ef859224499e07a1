import { setTimeout as sleep } from "node:timers/promises";

import {
  type Backend,
  type BackendChange,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendTransaction,
  type Committed,
  RefusedNodesError,
  type StoredNote,
} from "@meridian/backends";
import { isWithin } from "@meridian/doors/etcd-protocol";
import { errorCode, opcode, setAclRequest } from "@meridian/doors/zookeeper-protocol";

import { type BackendOptions, dependence } from "../backend-options.ts";
import { decodeNote, encodeNote, superseded } from "../note.ts";
import { ServerChoice } from "../source-place.ts";
import { SessionExpiredError, ZookeeperSocket, ZookeeperError } from "./connection.ts";
import { notes, parentOf, ZookeeperPaths } from "./paths.ts";
import { aclText, ZookeeperReader } from "./reader.ts";
import {
  everybody,
  type MultiOutcome,
  type MultiPart,
  multiRequest,
  multiResponse,
  statResponse,
} from "./records.ts";
import { aclsOf, partsOf, type PlacedPart, probeOf, refusals } from "./transaction.ts";

/** Maximum nodes per batch. ZooKeeper limits only a multi's size, but this keeps batches short. */
const nodesMax = 200;
const bytesMax = 900_000;
const dataBytesMax = 1_040_000;
/** ZooKeeper's default maximum session timeout, assumed until the server reports its own. */
const usualSessionMs = 40_000;
/** The most sequence numbers that one multi skips. */
const skippedAtOnce = 500;
/** The most sequence numbers that are skipped per node, which takes half a minute. */
const skippedMax = 1_000_000;
const scanMsMin = 2_000;
const data = new Uint8Array(0);

/** Uses a ZooKeeper ensemble as a region's backend. Its path `part` maps to `root`. */
export function zookeeperBackend({ name, root, part, servers, place }: BackendOptions): Backend {
  const choice = new ServerChoice();
  const paths = new ZookeeperPaths(root, part);
  const { notePlace } = paths;
  let sessionMs = usualSessionMs;
  return {
    name,
    root,
    top: root,
    notePlace,
    servers,
    nodesMax,
    bytesMax,
    dataBytesMax,
    isTree: true,
    holds: (path) => paths.holds(path),
    leaseMs: () => sessionMs,
    async connect(listener) {
      const connection = await choice.connect(await place(), (server) =>
        ZookeeperSocket.open(server),
      );
      sessionMs = connection.timeoutMs;
      return new ZookeeperLink(connection, paths, listener);
    },
  };
}

/**
 * A connection in which one ZooKeeper session owns the ephemeral nodes of all Meridian clients. The
 * note stores the session's id and password, so that the next leader can resume it.
 */
class ZookeeperLink implements BackendConnection {
  position = 0;
  readonly #paths: ZookeeperPaths;
  readonly #listener: BackendListener;
  #connection: ZookeeperSocket;
  #reader: ZookeeperReader;
  /** The note's version and the session that it names, or undefined if there is no note. */
  #note: { readonly version: number; readonly session: string | undefined } | undefined;
  /** Whether the server supports recursive watches, or undefined if not yet known. */
  #isWatched: boolean | undefined;
  #isClaimed = false;
  #isClosed = false;
  #isScanning = false;

  constructor(connection: ZookeeperSocket, paths: ZookeeperPaths, listener: BackendListener) {
    this.#paths = paths;
    this.#listener = listener;
    this.#connection = connection;
    this.#reader = new ZookeeperReader(connection, paths);
    connection.onLost = listener.onLost;
  }

  get size(): number {
    return this.#reader.known.size - 1;
  }

  get changedAt(): number {
    return this.#reader.changedAt;
  }

  get reserved(): readonly string[] {
    return this.#reader.reserved;
  }

  async readNote(): Promise<StoredNote | undefined> {
    await this.#reader.sync();
    const found = await this.#reader.get(this.#paths.note);
    this.#note = undefined;
    if (found === undefined) return undefined;
    const note = decodeNote(found.data, this.#paths.notePlace);
    const { session } = note as { readonly session?: string };
    this.#note = { version: found.stat.version, session };
    return { note, revision: found.stat.mzxid };
  }

  async claim(note: BackendNote): Promise<number> {
    const { top, note: path } = this.#paths;
    const { session } = this.#note ?? {};
    if (session !== undefined) {
      await this.#reconnect(session).catch((error: unknown) => {
        if (!(error instanceof SessionExpiredError)) throw error;
      });
    }
    this.#isClaimed = true;
    await this.#watch();
    await this.#make(top);
    await this.#make(notes);
    const creation = this.#note === undefined ? [{ kind: "create", path, data } as const] : [];
    const outcomes = await this.#multi([...creation, this.#notePart(note)]);
    const { stat } = outcomes.at(-1) ?? {};
    if (stat === undefined) throw this.#noteFault(outcomes);
    this.#note = { version: stat.version, session: this.#connection.session };
    return stat.mzxid;
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    await this.#watch();
    await this.#reader.sync();
    this.position = this.#connection.zxid;
    for await (const nodes of this.#reader.readAll()) {
      this.#refuseUnreadable(nodes);
      yield nodes;
    }
    if (this.#isClaimed && !this.#isScanning) void this.#scan();
    return undefined;
  }

  async take(): Promise<readonly BackendChange[]> {
    const { zxid } = this.#connection;
    if (this.#reader.changed.size === 0) return [];
    const change = await this.#reader.take();
    this.#refuseUnreadable(change.nodes);
    // A node may have been read in a newer state than the one its event reported.
    this.position = this.#reader.changed.size === 0 ? this.#connection.zxid : zxid;
    return changesOf(change, this.position);
  }

  async sync(): Promise<readonly BackendChange[]> {
    await this.#reader.sync();
    if (this.#isWatched === false) await this.#reader.scan();
    return await this.take();
  }

  async commit(transaction: BackendTransaction, note: BackendNote): Promise<Committed | undefined> {
    const paths = this.#paths;
    const { known } = this.#reader;
    const { session } = this.#connection;
    const notePart = this.#notePart(note);
    const parts = partsOf({ paths, known }, transaction, notePart);
    const guarded = parts.map(({ kind, path }) =>
      kind === "create" || kind === "delete" ? parentOf(path) : path,
    );
    if (!(await this.#reader.hasSameAccess(guarded))) return undefined;
    for (const change of aclsOf({ paths, known }, transaction)) await this.#prepare(change);
    const [noted, ...outcomes] = await this.#multi([notePart, ...parts]);
    if (noted?.stat === undefined) return await this.#judge(noted, outcomes, parts);
    const revision = noted.stat.mzxid;
    this.#note = { version: noted.stat.version, session };
    const numbered = new Map<string, string>();
    const written = parts.map((part, place) => {
      const { path = part.path, stat } = outcomes[place] ?? {};
      if (path !== part.path) numbered.set(part.of, paths.here(path));
      this.#remember({ ...part, path }, revision, stat?.version ?? 0);
      return paths.here(path);
    });
    // A lock contender must see all other contenders, even those unreadable to the backend's user.
    const queued = parts.filter((it) => it.kind === "create" && it.isEphemeral && it.isSequential);
    for (const parent of new Set(queued.map(({ path }) => parentOf(path)))) {
      await this.#reader.discover(parent);
    }
    const before = await this.#reader.take(dependence(transaction, written));
    this.position = revision;
    return { revision, before: changesOf(before, revision - 1), numbered };
  }

  renew(): Promise<void> {
    return this.#reader.sync();
  }

  async raiseSequence(here: string, next: number): Promise<void> {
    const parent = this.#paths.there(here);
    const { nextSequence = next } = (await this.#reader.stat(parent)) ?? {};
    const behind = `has sequence counter ${nextSequence} in ZooKeeper but ${next} in Meridian`;
    if (next - nextSequence > skippedMax) throw new RefusedNodesError([here], behind);
    // ZooKeeper's sequence counter counts all children that a node has ever had.
    const path = `${parent === "/" ? "" : parent}/%!skipped`;
    const pair: readonly MultiPart[] = [
      { kind: "create", path, data },
      { kind: "delete", path, version: -1 },
    ];
    for (let left = next - nextSequence; left > 0; left -= skippedAtOnce) {
      const pairs = Array.from({ length: Math.min(left, skippedAtOnce) }, () => pair);
      const error = faultOf(await this.#multi(pairs.flat()))?.error;
      if (error === errorCode.noNode) return;
      if (error !== undefined) throw new RefusedNodesError([here], behind);
    }
  }

  close(): void {
    this.#isClosed = true;
    if (this.#isClaimed) this.#connection.detach();
    else this.#connection[Symbol.dispose]();
  }

  /** Rejects unreadable nodes in a copy. A region tolerates them, except for the root. */
  #refuseUnreadable(nodes: readonly BackendNode[]): void {
    for (const { path, unreadable } of nodes) {
      if (unreadable === undefined) continue;
      const there = this.#paths.there(path);
      if (!this.#isClaimed) {
        throw new Error(
          `permission denied reading ${there}: authenticate with --auth digest:USER:PASSWORD`,
        );
      }
      if (there === this.#paths.top) throw new Error(`${there} ${unreadable}`);
    }
  }

  /**
   * Scans for changes that trigger no event. Scanning takes at most a tenth of the elapsed time.
   */
  async #scan(): Promise<void> {
    this.#isScanning = true;
    try {
      for (let tookMs = 0; ;) {
        await sleep(Math.max(scanMsMin, 10 * tookMs), undefined, { ref: false });
        if (this.#isClosed) return;
        const beganMs = performance.now();
        await this.#reader.scan();
        tookMs = performance.now() - beganMs;
        if (this.#reader.changed.size > 0) this.#listener.onChanged();
      }
    } catch (error) {
      if (!this.#isClosed) this.#listener.onLost(error as Error);
    }
  }

  /**
   * Rejects an ACL that would hide changes from the leader, and sets the ACL of an existing node.
   */
  async #prepare({ of, acl, existing }: ReturnType<typeof aclsOf>[number]): Promise<void> {
    const fault = acl && faultOf(await this.#multi(probeOf(acl)));
    if (fault?.error === errorCode.noAuth) {
      const reason =
        "has an ACL that denies the backend read access: " +
        "add the user in the backend's `auth` to it";
      throw new RefusedNodesError([of], reason);
    }
    if (fault !== undefined) throw new RefusedNodesError([of], "has an ACL that ZooKeeper rejects");
    if (existing === undefined) return;
    const path = this.#paths.there(of);
    const asked = { path, acl: acl ?? everybody, version: existing.aversion };
    try {
      const { aversion } = await this.#connection.ask(
        opcode.setAcl,
        [setAclRequest, asked],
        statResponse,
      );
      this.#reader.known.set(path, { ...existing, aversion, acl: aclText(acl) });
    } catch (error) {
      if (!(error instanceof ZookeeperError)) throw error;
      throw new RefusedNodesError(
        [of],
        "has an ACL that the backend is not permitted to change in ZooKeeper",
      );
    }
  }

  async #watch(): Promise<void> {
    if (this.#isWatched !== undefined) return;
    this.#isWatched = await this.#reader.watch(this.#listener.onChanged);
    if (this.#isWatched) return;
    if (this.#isClaimed) {
      throw new Error("recursive watches require ZooKeeper 3.6 or later: upgrade it");
    }
    // An old server closes the connection after an unknown opcode.
    this.#connection.onLost = () => undefined;
    await this.#reconnect(undefined);
  }

  async #reconnect(session: string | undefined): Promise<void> {
    const connection = await ZookeeperSocket.open(this.#connection.place, session);
    if (this.#isClosed) {
      connection.detach();
      throw new Error("the connection was closed");
    }
    this.#connection[Symbol.dispose]();
    this.#connection = connection;
    this.#reader = new ZookeeperReader(connection, this.#paths);
    connection.onLost = this.#listener.onLost;
  }

  #notePart(note: BackendNote): MultiPart {
    const { session } = this.#connection;
    const path = this.#paths.note;
    const version = this.#note?.version ?? 0;
    return { kind: "set", path, data: encodeNote({ ...note, session }), version };
  }

  #noteFault(outcomes: readonly MultiOutcome[]): Error {
    const { error = errorCode.systemError } = faultOf(outcomes) ?? {};
    const taken: readonly number[] = [errorCode.badVersion, errorCode.noNode, errorCode.nodeExists];
    if (taken.includes(error)) return superseded();
    return new Error(`${this.#paths.note} ${refusals.get(error) ?? `failed with error ${error}`}`);
  }

  /**
   * Marks an operation of the leader's own transaction as delivered. Its event has already arrived.
   */
  #remember(part: MultiPart, revision: number, version: number): void {
    const { known, changed } = this.#reader;
    const { kind, path } = part;
    if (kind === "check") return;
    const others = (changed.get(path) ?? 0) - 1;
    if (others > 0) changed.set(path, others);
    else changed.delete(path);
    const owner = kind === "create" && part.isEphemeral ? known.owner : "";
    const acl = aclText(kind === "create" ? part.acl : undefined);
    const before = known.get(path) ?? { czxid: revision, owner, aversion: 0, acl };
    if (kind === "delete") known.delete(path);
    else known.set(path, { ...before, mzxid: revision, version });
  }

  /** Classifies a failed transaction. Returns on a conflict, and throws on any other failure. */
  async #judge(
    noted: MultiOutcome | undefined,
    outcomes: readonly MultiOutcome[],
    parts: readonly PlacedPart[],
  ): Promise<undefined> {
    if (noted?.error !== errorCode.ok) throw this.#noteFault(noted === undefined ? [] : [noted]);
    const fault = faultOf(outcomes);
    const { path = "", of = "" } = (fault && parts[outcomes.indexOf(fault)]) ?? {};
    const reason = refusals.get(fault?.error ?? 0);
    if (reason === undefined) throw new Error(`${path} failed with error ${fault?.error}`);
    await this.#reader.sync();
    const isNear = (other: string): boolean => isWithin(other, path) || isWithin(path, other);
    if ([...this.#reader.changed.keys()].some(isNear)) return undefined;
    const code = fault?.error === errorCode.noAuth ? "PERMISSION_DENIED" : "UNSUPPORTED";
    throw new RefusedNodesError([of], reason, code);
  }

  async #multi(parts: readonly MultiPart[]): Promise<readonly MultiOutcome[]> {
    try {
      return await this.#connection.ask(opcode.multi, [multiRequest, parts], multiResponse);
    } catch (error) {
      if (error instanceof ZookeeperError) return [{ error: error.error }];
      throw error;
    }
  }

  /** Creates a node and its ancestors, unless it already exists. */
  async #make(path: string): Promise<void> {
    if (path === "/" || (await this.#reader.stat(path)) !== undefined) return;
    await this.#make(parentOf(path));
    const { error } = faultOf(await this.#multi([{ kind: "create", path, data }])) ?? {};
    if (error === undefined || error === errorCode.nodeExists) return;
    throw new Error(`${path} ${refusals.get(error) ?? `failed with error ${error}`}`);
  }
}

/** Returns the outcome of the operation that failed a multi. Later ones were not attempted. */
function faultOf(outcomes: readonly MultiOutcome[]): MultiOutcome | undefined {
  return outcomes.find(({ error }) => error !== errorCode.ok);
}

function changesOf(
  change: Omit<BackendChange, "revision">,
  revision: number,
): readonly BackendChange[] {
  const count = change.gone.length + change.nodes.length + (change.sequences?.length ?? 0);
  return count === 0 ? [] : [{ ...change, revision }];
}
