import { RootedPaths } from "@meridian/doors/zookeeper-protocol";

/** Node that holds the notes. */
export const notes = "/meridian-backend";
/** Matches ZooKeeper's own nodes, the notes, and the nodes of Meridian's doors and connectors. */
const internal = /^\/(?:zookeeper|meridian-backend)(?:\/|$)|\/%!/;

/** Maps between ZooKeeper paths and Meridian paths. */
export class ZookeeperPaths {
  /** ZooKeeper path that maps to the backend's root. */
  readonly top: string;
  /** ZooKeeper path that stores the `BackendNote`. */
  readonly note: string;
  readonly #here: RootedPaths;
  readonly #there: RootedPaths;

  constructor(root: string, part: string) {
    this.top = part === "" ? "/" : part;
    const name = this.top === "/" ? "all" : this.top.slice(1).replaceAll("/", ".");
    this.note = `${notes}/${name}`;
    this.#here = new RootedPaths(root);
    this.#there = new RootedPaths(this.top);
  }

  /** The note's location, for messages. */
  get notePlace(): string {
    return `znode ${this.note}`;
  }

  /** Whether a Meridian path is in the backend's scope. */
  holds(path: string): boolean {
    const { root } = this.#here;
    if (!path.startsWith(root === "/" ? "/" : `${root}/`) || path === root) return false;
    return !isInternal(this.there(path));
  }

  /** The ZooKeeper path for a Meridian path at or below the root. */
  there(path: string): string {
    return this.#there.toNode(this.#here.toClient(path));
  }

  /** The Meridian path for a ZooKeeper path. */
  here(path: string): string {
    return this.#here.toNode(this.#there.toClient(path));
  }
}

/** Whether a ZooKeeper path is internal, rather than application data. */
export function isInternal(path: string): boolean {
  return internal.test(path);
}

/** The parent of a path other than the root. */
export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
