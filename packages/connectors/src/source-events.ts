import type { Backend, BackendChange, BackendConnection, BackendNode } from "@meridian/backends";
import { durationText } from "@meridian/input";

/** A node copied from another system. */
export interface SourceNode extends Pick<BackendNode, "path" | "data"> {
  /**
   * Set if a session in the source owns the node. The session's client must recreate it in
   * Meridian.
   */
  readonly ephemeral?: true;
  /** The node's ACL. Absent if it is unrestricted. */
  readonly access?: NonNullable<BackendNode["access"]>;
  /**
   * Why the node cannot be copied faithfully, with the remedy. The text is printed after the path.
   */
  readonly refusal?: string;
  /** For ZooKeeper, the sequence number of the next sequential child. */
  readonly nextSequence?: number;
  /** For ZooKeeper, the number of writes since the creation. Absent if it is 0. */
  readonly version?: number;
}

/** How a source is read. */
export interface ReadOptions {
  /** Called with the number of nodes read so far. */
  readonly onRead: (count: number) => void;
  /** Limits the wait for the connection, for each page and for each batch of changes. */
  readonly answerMsMax?: number | undefined;
}

/** Thrown if a source has exceeded `answerMsMax`. */
export class SilentSourceError extends Error {
  override readonly name = "SilentSourceError";
}

/** A snapshot of all nodes in a source. It supersedes all earlier events. */
export interface Snapshot {
  readonly kind: "whole";
  readonly nodes: readonly SourceNode[];
  /** The source's revision or zxid when it was read. */
  readonly revision?: number;
  /** Set if the source may have silently omitted nodes. Describes the cause and the remedy. */
  readonly incomplete?: string;
  /** The nodes that have Consul's flags. */
  readonly flagged?: readonly string[];
  /** The paths that are left out, because Meridian reserves their names. */
  readonly reserved?: readonly string[];
  /** Set if the source admits only its own users or tokens. */
  readonly hasAuthentication?: true;
}

/** An event from a followed system, delivered in source order. */
export type SourceEvent =
  | Snapshot
  /** The current state of changed nodes, and the paths of deleted nodes. */
  | {
      readonly kind: "changes";
      readonly nodes: readonly SourceNode[];
      readonly gone: readonly string[];
    }
  /** The stream has caught up with the source, as of the source's last response. */
  | { readonly kind: "current" };

/** Interval at which the copy is confirmed as current while nothing changes. */
const quietMs = 250;
/** Interval between full reloads of a tree, since ACLs and sequence counters trigger no events. */
const renewMs = 3_600_000;

/**
 * Yields a snapshot of a system, then its changes. Never writes to the system. Returns when
 * `signal` aborts.
 * @throws {Error} if no server is reachable, or the system rejects a request.
 */
export async function* sourceEventsOf(
  system: Backend,
  { onRead, answerMsMax }: ReadOptions,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const alarm = new Alarm();
  const connecting = system.connect({ onChanged: alarm.ring, onLost: alarm.ring });
  const connection = await within(answerMsMax, connecting).catch((error: unknown) => {
    void connecting.then(
      (late) => late.close(),
      () => undefined,
    );
    throw error;
  });
  signal.addEventListener("abort", alarm.ring);
  try {
    while (!signal.aborted) {
      const nodes: SourceNode[] = [];
      const pages = connection.readAll()[Symbol.asyncIterator]();
      for (;;) {
        const { done, value: page } = await within(answerMsMax, pages.next());
        if (done === true) break;
        for (const node of page) nodes.push(sourceNodeOf(system, node));
        onRead(nodes.length);
      }
      yield { kind: "whole", nodes, ...(await within(answerMsMax, remarksOf(connection))) };
      const renewAtMs = system.isTree ? performance.now() + renewMs : Infinity;
      while (!signal.aborted && performance.now() < renewAtMs) {
        const beganMs = performance.now();
        const changes = await within(answerMsMax, connection.sync());
        // ZooKeeper before 3.6 has no recursive watches, so the tree is rescanned each time.
        const pauseMs = Math.max(quietMs, 4 * (performance.now() - beganMs));
        const events = changes.map((change) => eventOf(system, change));
        for (const event of events) if (event !== undefined) yield event;
        yield { kind: "current" };
        await alarm.within(pauseMs);
      }
    }
    return undefined;
  } finally {
    signal.removeEventListener("abort", alarm.ring);
    connection.close();
  }
}

/** What a snapshot has besides its nodes, once they are read. */
async function remarksOf(connection: BackendConnection): Promise<Omit<Snapshot, "kind" | "nodes">> {
  const { incomplete, flagged, reserved = [], position: revision } = connection;
  const hasAuthentication = await connection.hasAuthentication?.();
  return {
    revision,
    ...(incomplete && { incomplete }),
    ...(flagged && { flagged }),
    ...(reserved.length > 0 && { reserved }),
    ...(hasAuthentication === true && { hasAuthentication }),
  };
}

/** Closing the connection ends the work that this has given up on. */
async function within<T>(limitMs: number | undefined, answer: Promise<T>): Promise<T> {
  if (limitMs === undefined) return await answer;
  let timer: NodeJS.Timeout | undefined;
  const silence = new Promise<never>((_, reject) => {
    const fail = () => reject(new SilentSourceError(`no response for ${durationText(limitMs)}`));
    timer = setTimeout(fail, limitMs);
  });
  return await Promise.race([answer, silence]).finally(() => clearTimeout(timer));
}

function eventOf(system: Backend, { nodes, gone }: BackendChange): SourceEvent | undefined {
  if (nodes.length + gone.length === 0) return undefined;
  const present = new Set(nodes.map(({ path }) => path));
  const left = gone.filter((path) => !present.has(path));
  return { kind: "changes", nodes: nodes.map((node) => sourceNodeOf(system, node)), gone: left };
}

function sourceNodeOf({ isTree }: Backend, node: BackendNode): SourceNode {
  const { path, data, owner, access, refusal, nextSequence, version = 0 } = node;
  return {
    path,
    data,
    ...(owner !== undefined && { ephemeral: true }),
    ...(refusal === undefined ? access && { access } : { refusal }),
    ...(nextSequence !== undefined && { nextSequence }),
    ...(isTree && version > 0 && { version }),
  };
}

/** A wake-up signal that ends the current wait early, or the next wait if none is in progress. */
class Alarm {
  #hasRung = false;
  #wake: () => void = () => undefined;

  readonly ring = (): void => {
    this.#hasRung = true;
    this.#wake();
  };

  async within(ms: number): Promise<void> {
    if (!this.#hasRung) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, ms);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    this.#hasRung = false;
  }
}
