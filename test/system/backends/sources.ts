import type { Backend, BackendNode, BackendPut } from "@meridian/backends";
import { followSystem, type Snapshot, snapshotOf, type SourceEvent } from "@meridian/connectors";
import { parseSource, type SourceOptions } from "@meridian/connectors/address";

type Options = SourceOptions & { readonly onRead?: (count: number) => void };

function eventsAt(address: string, options: Options, signal: AbortSignal) {
  return followSystem(parseSource(address), "/copy", { onRead: () => {}, ...options }, signal);
}

/** Reads a snapshot of another system, with its paths mapped under `/copy`. */
export function snapshotAt(address: string, options: Options = {}): Promise<Snapshot> {
  return snapshotOf((signal) => eventsAt(address, options, signal));
}

/** Follows the changes of another system. */
export class Follower implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #events: AsyncGenerator<SourceEvent, undefined>;

  constructor(address: string, options: SourceOptions = {}) {
    this.#events = eventsAt(address, options, this.#stop.signal);
  }

  /** Skips to the next event of the given kind. Without `kind`, reads until the source fails. */
  async next(kind?: SourceEvent["kind"]): Promise<SourceEvent> {
    for (;;) {
      const { value } = await this.#events.next();
      if (value === undefined) throw new Error("the source has ended");
      if (value.kind === kind) return value;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#events.return(undefined);
  }
}

export const note = { cluster: "us-west", incarnation: 1, term: 1, index: 7 };

/** Connects as a leader would and reads all nodes. Claims the backend only if `isWriting`. */
export async function claimed(system: Backend, isWriting = true) {
  const heard = { count: 0 };
  const connection = await system.connect({ onChanged: () => (heard.count += 1), onLost() {} });
  const nodes: BackendNode[] = [];
  try {
    await connection.readNote();
    if (isWriting) await connection.claim(note);
    for await (const page of connection.readAll()) nodes.push(...page);
  } catch (error) {
    connection.close();
    throw error;
  }
  return Object.assign(connection, { nodes, heard, [Symbol.dispose]: () => connection.close() });
}

export function put(
  path: string,
  data: string | Buffer,
  more: Partial<BackendPut> = {},
): BackendPut {
  return { kind: "put", path, data: Buffer.from(data), owner: "none", ...more };
}
