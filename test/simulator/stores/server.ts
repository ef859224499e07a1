import { must } from "../platform/failure.ts";
import {
  type Content,
  type Edit,
  edited,
  type Era,
  type Shown,
  type State,
  textOf,
} from "./state.ts";

/** What was known when a call began. */
export interface Start {
  readonly at: number;
  /** The highest revision or zxid that a client had seen, and the era in which it did. */
  readonly revision: number;
  readonly era: Era | undefined;
}

/**
 * The model of a store: one etcd or ZooKeeper that shares nothing, and has neither homes nor
 * mirrors. Every write is a compare-and-set on a state that its client has read, so the states of
 * an era form a chain, and every read must return exactly one of them.
 */
export class Server {
  readonly name: string;
  readonly protocol: "etcd" | "zookeeper";
  /** Whether the round's commands or faults excuse failed calls. Nothing excuses a wrong answer. */
  mayFail = false;
  /** When a command last may have dropped old revisions. */
  compactedAt = 0;
  /** When each lease that no client has revoked was granted; Infinity if that is not known. */
  readonly grants = new Map<string, number>();
  /** The highest sequence number that a client has got. */
  sequence = -1;
  readonly #states = new Map<string, State>();
  readonly #eras: Era[] = [];
  #highest: Omit<Start, "at"> = { revision: 0, era: undefined };
  #time = 0;

  constructor(name: string, protocol: Server["protocol"]) {
    this.name = name;
    this.protocol = protocol;
  }

  /** Returns a number that orders all events of this server. */
  now(): number {
    return (this.#time += 1);
  }

  start(): Start {
    return { ...this.#highest, at: this.now() };
  }

  /** Announces content with which the server may be created or restored. */
  offer(name: string, { keys, leases }: Content): State {
    const era = { name, offeredAt: this.now(), seenAt: Infinity, endedAt: Infinity };
    this.#eras.push(era);
    return this.#add({ keys, leases, era, parent: undefined, depth: 0 });
  }

  /** Lets the server fall back to any state that it has had since a time, without its leases. */
  loseWrites(since: number): void {
    const states = [...this.#states.values()].filter((state) => endOf(state) > since);
    for (const { keys, leases, era, fate } of states) {
      const left = new Map([...keys].filter(([, { lease }]) => lease === "0"));
      if (fate !== "refused") this.offer(`lost${since}`, { keys: left, leases: [] });
      // A restore may begin anew at the next home.
      if (era.offeredAt > since) for (const id of leases) this.grants.set(id, Infinity);
    }
    this.sequence = -1;
  }

  /** Announces a write. */
  propose(parent: State, edits: readonly Edit[], leases = parent.leases): State {
    const { era, depth } = parent;
    return this.#add({ keys: edited(parent, edits), leases, era, parent, depth: depth + 1 });
  }

  /** Notes that a write or a restore was refused. */
  refuse(state: State): void {
    must(state.fate !== "seen", () => `${this.#text(state)} was seen, and then refused`);
    state.fate = "refused";
  }

  /** Notes that a write or a restore has taken effect. */
  confirm(state: State): void {
    const { parent, era, fate } = state;
    if (fate === "seen") return;
    must(fate !== "refused", () => `${this.#text(state)} was refused, and then seen`);
    state.fate = "seen";
    if (parent === undefined) {
      era.seenAt = this.now();
      return this.#endEras(era, era.offeredAt);
    }
    must(parent.next === undefined, () => `two writes have followed ${this.#text(parent)}`);
    parent.next = { state, seenAt: this.now() };
  }

  /** Returns the state that an answer shows, which may be an old one. */
  identify(shown: Shown): State {
    const state = this.#states.get(textOf(shown));
    must(state !== undefined, () => `${this.name} never had the state ${textOf(shown)}`);
    this.confirm(state);
    for (const [key, entry] of state.keys) {
      for (const kind of ["created", "modified"] as const) {
        const found = shown.get(key)![kind];
        const known = (entry[kind].revision ??= found);
        must(found === known, () => `${key} of ${this.name} was ${kind} at ${known}, not ${found}`);
      }
    }
    return state;
  }

  /** Checks that the server had a state during a linearizable call. */
  requireFresh(state: State, { at }: Start): void {
    must(endOf(state) > at, () => `${this.#text(state)} was replaced before the call began`);
    this.#endEras(state.era, at);
  }

  /** Checks the revision of a linearizable call. Writes and restores raise it. */
  requireRising(revision: number, { era }: State, start: Start, isWrite: boolean): void {
    const least = start.revision + Number(isWrite || era !== start.era);
    must(revision >= least, () => `${this.name} gave revision ${revision} after ${start.revision}`);
    if (revision > this.#highest.revision) this.#highest = { revision, era };
  }

  /** Notes that an era has followed all others that were seen before a time. */
  #endEras(era: Era, before: number): void {
    for (const other of this.#eras)
      if (other !== era && other.seenAt < before)
        other.endedAt = Math.min(other.endedAt, this.now());
  }

  #add(state: State): State {
    this.#states.set(textOf(state.keys), state);
    return state;
  }

  #text({ keys }: State): string {
    return `the state ${textOf(keys)} of ${this.name}`;
  }
}

/** When a state was first known to be replaced. */
function endOf({ era, next }: State): number {
  return Math.min(era.endedAt, next?.seenAt ?? Infinity);
}
