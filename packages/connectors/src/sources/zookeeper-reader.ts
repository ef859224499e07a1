import {
  type Access,
  aclAndStat,
  dataAndStat,
  errorCode,
  namesAndStat,
  nullData,
  opcode,
  pathOnly,
  pathWatch,
} from "@meridian/doors/zookeeper-protocol";

import type { OnRead } from "./copied-node.ts";
import type { SourceNode } from "./source-change.ts";
import { type ZookeeperConnection, ZookeeperError } from "./zookeeper-connection.ts";

/** Nodes that are read at a time, with three requests each. */
const openMax = 64;
/** ZooKeeper's own nodes. */
const system = "/zookeeper";
/** The ACL schemes that clients of a door can satisfy. */
const schemes: ReadonlySet<string> = new Set(["world", "digest", "sasl", "ip", "x509"]);

/** State of some nodes. */
interface Changed {
  readonly nodes: readonly SourceNode[];
  /** Paths of nodes that do not exist. */
  readonly gone: readonly string[];
}

interface Found {
  readonly node: SourceNode;
  readonly names: readonly string[];
  readonly mzxid: number;
}

/** Reads a subtree of a ZooKeeper ensemble and maps its paths to the destination. */
export class ZookeeperReader {
  readonly #connection: ZookeeperConnection;
  readonly #root: string;
  readonly #to: string;
  /** When each node was last changed, by its path in the source. */
  #known = new Map<string, number>();

  constructor(connection: ZookeeperConnection, root: string, to: string) {
    this.#connection = connection;
    this.#root = root;
    this.#to = to;
  }

  /** Reads all nodes. Nodes created or deleted during the scan may be missing. */
  async readAll(onRead: OnRead): Promise<readonly SourceNode[]> {
    this.#known.clear();
    return (await this.#walk(onRead)).nodes;
  }

  /** Scans all nodes and reads those that changed since the last scan. */
  readChanged(): Promise<Changed> {
    return this.#walk(() => undefined);
  }

  /** Reads nodes by their paths in the source. */
  async read(paths: readonly string[]): Promise<Changed> {
    const nodes: SourceNode[] = [];
    const gone: string[] = [];
    const waiting = paths.filter((path) => !isSystem(path));
    while (waiting.length > 0) {
      const portion = waiting.splice(0, openMax);
      const found = await Promise.all(portion.map((path) => this.#nodeAt(path)));
      for (const [place, each] of found.entries()) {
        if (each === undefined) gone.push(this.#placeOf(portion[place] ?? ""));
        else nodes.push(each.node);
      }
    }
    return { nodes, gone };
  }

  /** Resolves once the server has caught up with its leader and delivered all earlier events. */
  async sync(): Promise<void> {
    await this.#connection.ask(opcode.sync, [pathOnly, { path: this.#root }], pathOnly);
  }

  async #walk(onRead: OnRead): Promise<Changed> {
    const before = this.#known;
    const known = new Map<string, number>();
    const nodes: SourceNode[] = [];
    const waiting = [this.#root];
    const visit = async (path: string): Promise<void> => {
      const found = await this.#nodeAt(path, before.get(path));
      if (found === undefined) {
        if (path === this.#root) throw new Error(`there is no node ${path}`);
        return;
      }
      const base = path === "/" ? "" : path;
      for (const name of found.names) {
        if (!isSystem(`${base}/${name}`)) waiting.push(`${base}/${name}`);
      }
      if (found.mzxid !== before.get(path)) nodes.push(found.node);
      known.set(path, found.mzxid);
      onRead(known.size);
    };
    while (waiting.length > 0) {
      await Promise.all(waiting.splice(0, openMax).map((path) => visit(path)));
    }
    this.#known = known;
    const gone = [...before.keys()].filter((path) => !known.has(path));
    return { nodes, gone: gone.map((path) => this.#placeOf(path)) };
  }

  /** Maps a source path to its destination path. */
  #placeOf(path: string): string {
    const below = this.#root === "/" ? (path === "/" ? "" : path) : path.slice(this.#root.length);
    return `${this.#to === "/" ? "" : this.#to}${below}` || "/";
  }

  /** Reads a node, or returns undefined if it does not exist. Omits the data if unchanged. */
  async #nodeAt(path: string, knownMzxid?: number): Promise<Found | undefined> {
    const connection = this.#connection;
    const asked = { path, watch: false };
    try {
      const { names, stat } = await connection.ask(
        opcode.getChildren2,
        [pathWatch, asked],
        namesAndStat,
      );
      const node = { path: this.#placeOf(path), data: new Uint8Array(0) };
      if (stat.mzxid === knownMzxid) return { node, names, mzxid: stat.mzxid };
      const [{ data }, { acl: access }] = await Promise.all([
        connection.ask(opcode.getData, [pathWatch, asked], dataAndStat),
        connection.ask(opcode.getAcl, [pathOnly, { path }], aclAndStat),
      ]);
      return {
        node: {
          ...node,
          data: data ?? nullData,
          ...(stat.ephemeralOwner === 0 ? {} : { ephemeral: true as const }),
          ...accessOf(access),
          // `cversion` counts each existing child once and each deleted child twice.
          nextSequence: (stat.cversion + stat.numChildren) / 2,
        },
        names,
        mzxid: stat.mzxid,
      };
    } catch (error) {
      if (!(error instanceof ZookeeperError)) throw error;
      if (error.error === errorCode.noNode) return undefined;
      if (error.error !== errorCode.noAuth) throw error;
      throw new Error(`${path} may not be read: say as whom with --auth digest:USER:PASSWORD`, {
        cause: error,
      });
    }
  }
}

function isSystem(path: string): boolean {
  return path === system || path.startsWith(`${system}/`);
}

/** A node's ACL, unless it is unrestricted or cannot be copied. */
function accessOf(access: readonly Access[]): Pick<SourceNode, "access" | "refusal"> {
  const [first, ...others] = access;
  if (others.length === 0 && first?.scheme === "world" && first.permissions === 31) return {};
  // ZooKeeper masks the hash of a password for callers without the admin permission.
  if (access.some(({ scheme, id }) => scheme === "digest" && id.endsWith(":x"))) {
    const remedy = "pass --auth digest:USER:PASSWORD of its admin, or of the super user";
    return { refusal: `has an ACL that ZooKeeper hides: ${remedy}` };
  }
  const unknown = access.find(({ scheme }) => !schemes.has(scheme));
  if (unknown === undefined) return { access };
  return { refusal: `has an ACL with the unsupported scheme ${unknown.scheme}: change it there` };
}
