import type { Life, Log } from "./log.ts";
import type { Report } from "./verdict.ts";

/** A client that has been told that it holds a lock or leads, and has not begun to release. */
interface Holding {
  readonly queue: string;
  readonly holder: string;
  readonly life: Life;
}

/** The model of locks and elections. A queue is named by the prefix of its keys' paths. */
export class Holders {
  readonly #log: Log;
  readonly #report: Report;
  readonly #holdings = new Set<Holding>();
  /** For each queue, the keys that faults may have left in it: undefined stands for any one. */
  readonly #excuses = new Map<string, (((life: Life) => boolean) | undefined)[]>();

  constructor(log: Log, report: Report) {
    this.#log = log;
    this.#report = report;
    log.onDeleted = (life) => {
      for (const holding of this.#holdings) if (holding.life === life) this.#lostKey(holding);
    };
  }

  /** Records that a client has got a lock. Returns what it calls before it releases that. */
  acquire(queue: string, holder: string, path: string): () => void {
    const life = this.#log.lifeOf(path);
    if (life === undefined) {
      this.#report("holder without its key", `${holder} holds ${path}, which never existed`);
      return () => undefined;
    }
    const holding = { queue, holder, life };
    this.#holdings.add(holding);
    const live = [...this.#holdings].filter((it) => it.queue === queue && this.#lives(it));
    if (live.length > 1)
      this.#report("two holders", `${live.map((it) => it.holder).join(" and ")} hold ${queue}`);
    if (life.deletedAtMs !== undefined && this.#lives(holding)) this.#lostKey(holding);
    return () => void this.#holdings.delete(holding);
  }

  /** Checks that a call has queued only once. `isOwn` recognizes its keys. */
  keptPlace(queue: string, waiter: string, isOwn: (life: Life) => boolean): void {
    const places = this.#livesIn(queue).filter(isOwn);
    if (places.length < 2) return;
    const times = places.map(({ createdAtMs }) => createdAtMs.toFixed(0)).join(" and ");
    this.#report("waiter loses its place", `${waiter} joined ${queue} at ${times}`);
  }

  /** Allows a key to stay in a queue, because a fault has kept its caller from withdrawing it. */
  excuse(queue: string, isOwn: ((life: Life) => boolean) | undefined): void {
    this.#excuses.set(queue, [...(this.#excuses.get(queue) ?? []), isOwn]);
  }

  /** The keys that are in a queue now. */
  keysOf(queue: string): readonly Life[] {
    return this.#livesIn(queue).filter(({ deletedAtMs }) => deletedAtMs === undefined);
  }

  /** Checks that a queue is empty, once all its clients have released or given up. */
  audit(queue: string): void {
    const excuses = this.#excuses.get(queue) ?? [];
    const strays = this.keysOf(queue).filter((life) => !excuses.some((isOwn) => isOwn?.(life)));
    if (strays.length <= excuses.filter((isOwn) => isOwn === undefined).length) return;
    const keys = strays.map(({ path, createdAtMs }) => `${path} of ${createdAtMs.toFixed(0)}`);
    this.#report("waiter stays in the queue", `no client waits for ${keys.join(", ")}`);
  }

  #livesIn(queue: string): readonly Life[] {
    return this.#log.lives.filter(({ path }) => path.startsWith(queue));
  }

  #lives({ life }: Holding): boolean {
    return this.#log.endOf(life.owner) === undefined;
  }

  #lostKey({ holder, life }: Holding): void {
    this.#report("holder without its key", `${life.path} of ${holder} is deleted`);
  }
}
