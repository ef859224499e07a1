import type { GroupMember } from "@meridian/replica";
import type { Applied, Change } from "@meridian/tree";
import { Ledger } from "../doors/ledger.ts";

/** One life of a key or znode, from its creation to its deletion. */
export interface Life {
  readonly path: string;
  /** The session or lease that owns it, or 0. */
  readonly owner: number;
  /** The value with which it was created. */
  readonly value: string;
  readonly createdAtMs: number;
  deletedAtMs: number | undefined;
}

/** What has been committed, and when the first member applied it. The models judge by this. */
export class Log {
  readonly ledger = new Ledger();
  /** The lives of all keys and znodes that have an owner, oldest first. */
  readonly lives: Life[] = [];
  /** Called when a key or znode is deleted, although its owner lives. */
  onDeleted: (life: Life) => void = () => undefined;
  /** Called with the path whenever a key or znode gets another value. */
  readonly onRewritten = new Set<(path: string) => void>();
  readonly #nowMs: () => number;
  readonly #tell: (text: string) => void;
  /** The last index that has been recorded, by cluster. */
  readonly #indexes = new Map<string, number>();
  readonly #endsMs = new Map<number, number>();
  readonly #versions = new Map<string, number>();
  readonly #values = new Set<string>();

  constructor(nowMs: () => number, tell: (text: string) => void) {
    this.#nowMs = nowMs;
    this.#tell = tell;
  }

  /** Records the entries that this member is the first of its cluster to apply. */
  follow({ replica, place: { cluster } }: GroupMember): void {
    const onApplied = (index: number, applied: Applied): void => {
      if (index <= (this.#indexes.get(cluster) ?? 0)) return;
      this.#indexes.set(cluster, index);
      this.#record(cluster, applied);
    };
    replica.listen({ onApplied });
  }

  /** When a session or lease ended. Undefined while it lives. */
  endOf(session: number): number | undefined {
    return this.#endsMs.get(session);
  }

  /** The latest life of a key or znode that has an owner. */
  lifeOf(path: string): Life | undefined {
    return this.lives.findLast((life) => life.path === path);
  }

  /** Whether a value has been written. */
  has(value: string): boolean {
    return this.#values.has(value);
  }

  #record(cluster: string, { transactions, endedSessions }: Applied): void {
    for (const session of endedSessions) {
      this.#tell(`log of ${cluster}: session ${session} ends`);
      if (!this.#endsMs.has(session)) this.#endsMs.set(session, this.#nowMs());
    }
    // The other transactions are those of mirrors.
    for (const { origin, changes } of transactions)
      if (origin === cluster) for (const change of changes) this.#change(cluster, change);
  }

  #change(cluster: string, { kind, path, data, stat }: Change): void {
    if (path.startsWith("/meridian")) return;
    // After a move, the old home rewrites its keys as a mirror's. No client has written those.
    if (kind === "changed" && this.#versions.get(path) === stat.version) return;
    this.#versions.set(path, stat.version);
    const value = Buffer.from(data).toString();
    this.#tell(`log of ${cluster}: ${path} is ${kind} ${/^[#@]/.test(value) ? value : ""}`);
    if (kind === "deleted") return this.#delete(this.lifeOf(path));
    this.#values.add(value);
    this.ledger.valuesOf(path).push(value);
    if (kind === "changed") for (const tell of this.onRewritten) tell(path);
    const owner = stat.ephemeralOwner;
    if (kind === "created" && owner !== 0)
      this.lives.push({ path, owner, value, createdAtMs: this.#nowMs(), deletedAtMs: undefined });
  }

  #delete(life: Life | undefined): void {
    if (life === undefined) return;
    life.deletedAtMs = this.#nowMs();
    if (!this.#endsMs.has(life.owner)) this.onDeleted(life);
  }
}
