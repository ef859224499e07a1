import type { Arbiter } from "@meridian/replica";
import { decodeCommand, encodeCommand } from "@meridian/serving";
import type { Applied, Command, Result } from "@meridian/tree";
import type { RegionLog } from "../region-log.ts";
import { Footprint } from "./footprint.ts";
import { type Offer, offerOf, type Rejection, standIn } from "./offer.ts";

/** The view of a root that the gate needs. */
export interface GatedRoot {
  /** Whether an offer must wait for one of the root's backends. */
  governs(offer: Offer): boolean;
  /** Called when an offer begins to wait for this root. */
  wake(): void;
}

const waitingMax = 20_000;
const waitingBytesMax = 128 * 1024 * 1024;
/** Maximum number of offers that a root claims at a time. */
const claimedMax = 256;
/** Maximum number and size of the offers that are appended to the log in one proposal. */
const releasedMax = 500;
const releasedBytesMax = 1024 * 1024;

/**
 * Holds writes back from the leader's log until the authoritative backend has decided them. Other
 * commands pass through, unless they follow a held write in the same session or could change its
 * outcome.
 */
export class Gate implements Arbiter {
  readonly #log: RegionLog;
  readonly #roots: () => readonly GatedRoot[];
  /** The offers, in order of arrival. */
  readonly #waiting = new Set<Offer>();
  /** Number of waiting offers by session. */
  readonly #sessions = new Map<number, number>();
  readonly #footprints = new Map<GatedRoot, Footprint>();
  #bytes = 0;

  constructor(log: RegionLog, roots: () => readonly GatedRoot[]) {
    this.#log = log;
    this.#roots = roots;
  }

  intake(...[commands, append]: Parameters<Arbiter["intake"]>): ReturnType<Arbiter["intake"]> {
    const passing: Uint8Array[] = [];
    const held: Offer[] = [];
    const blocked = new Set<number>();
    for (const bytes of commands) {
      const offer = offerOf(decodeCommand(bytes), bytes, this.#log.tree);
      const { session } = offer;
      const isBehind = session !== 0 && (blocked.has(session) || this.#sessions.has(session));
      if (isBehind || !this.#isFree(offer)) {
        held.push(offer);
        blocked.add(session);
      } else passing.push(bytes);
    }
    const isFull = this.#waiting.size >= waitingMax || this.#bytes >= waitingBytesMax;
    if (isFull && held.length > 0) return "overloaded";
    const outcome = passing.length === 0 ? "accepted" : append(passing);
    if (outcome === "accepted") for (const offer of held) this.#add(offer);
    return outcome;
  }

  permits({ operation }: Command): boolean {
    if (this.#footprints.size === 0) return true;
    if (operation.kind === "reap") return !this.#disturbs(0, operation.paths);
    if (operation.kind !== "expire-sessions") return true;
    return operation.sessions.every((session) => {
      return !this.#disturbs(session, [...(this.#log.tree.session(session)?.ephemerals ?? [])]);
    });
  }

  /** Submits one of the leader's own commands in the same way as a client's write. */
  submit(command: Command): Promise<Result> {
    return new Promise((done) => {
      this.#add({ ...offerOf(command, encodeCommand(command), this.#log.tree), done });
      this.release();
    });
  }

  /** Returns the offers that a root may decide now, in arrival order. */
  waitingFor(root: GatedRoot, max: number = claimedMax): readonly Offer[] {
    return this.#firstOfSessions((offer) => root.governs(offer), max);
  }

  /**
   * Claims a root's next offers. Until `unclaim` is called, the gate holds back commands that could
   * affect them.
   */
  claim(root: GatedRoot): readonly Offer[] {
    const offers = this.waitingFor(root);
    for (const offer of offers) offer.isClaimed = true;
    if (offers.length > 0) this.#footprints.set(root, new Footprint(offers));
    return offers;
  }

  /** Releases a claim. Unresolved offers keep waiting. */
  unclaim(root: GatedRoot, offers: readonly Offer[]): void {
    for (const offer of offers) offer.isClaimed = false;
    if (this.#footprints.delete(root)) this.release();
  }

  /** Whether an offer writes below more than one root whose authority is a backend. */
  isSpanning(offer: Offer): boolean {
    return this.#roots().filter((root) => root.governs(offer)).length > 1;
  }

  /** Appends one command per offer to the log, and resolves when all are applied. */
  async resolve(
    offers: readonly Offer[],
    commands: readonly Command[],
    author?: object,
  ): Promise<readonly Applied[]> {
    const applied = await this.#log.append(commands, author);
    for (const [place, offer] of offers.entries()) this.#remove(offer, applied[place]?.result);
    return applied;
  }

  /** Rejects offers with an error. */
  async reject(offers: readonly Offer[], rejection: Rejection): Promise<void> {
    for (const offer of offers) offer.isClaimed = true;
    const commands = offers.map(({ command }) => standIn(command, rejection));
    try {
      await this.#log.append(commands);
      const result = { kind: "failed", ...rejection, hint: "", parts: [] } as const;
      for (const offer of offers) this.#remove(offer, result);
    } finally {
      for (const offer of offers) offer.isClaimed = false;
    }
  }

  /** Appends the offers that no longer have to wait to the log. */
  release(): void {
    while (this.#waiting.size > 0) {
      let bytes = 0;
      const free = this.#firstOfSessions((offer) => {
        if (bytes >= releasedBytesMax || !this.#isFree(offer)) return false;
        bytes += offer.bytes.byteLength;
        return true;
      }, releasedMax);
      const first = free.length === 0 ? undefined : this.#propose(free);
      if (first === undefined) break;
      for (const [place, offer] of free.entries()) {
        this.#remove(offer, undefined);
        if (offer.done !== undefined) void this.#answer(offer, first + place);
      }
    }
    if (this.#waiting.size > 0) for (const root of this.#roots()) root.wake();
  }

  /**
   * Delivers an offer's result once it is applied. If the term ends first, the link that made the
   * offer has stopped and needs no result.
   */
  async #answer(offer: Offer, index: number): Promise<void> {
    const applied = await this.#log.outcomeAt(index).catch(() => undefined);
    if (applied !== undefined) offer.done?.(applied.result);
  }

  #propose(offers: readonly Offer[]): number | undefined {
    return this.#log.member.propose(offers.map(({ bytes }) => bytes));
  }

  /** Returns the offers that satisfy `isWanted` and are first in their session's queue. */
  #firstOfSessions(isWanted: (offer: Offer) => boolean, max: number): readonly Offer[] {
    const found: Offer[] = [];
    const blocked = new Set<number>();
    for (const offer of this.#waiting) {
      if (offer.session !== 0 && blocked.has(offer.session)) continue;
      if (offer.isClaimed || !isWanted(offer)) blocked.add(offer.session);
      else if (found.push(offer) === max) break;
    }
    return found;
  }

  #isFree(offer: Offer): boolean {
    if (this.#roots().some((root) => root.governs(offer))) return false;
    return !this.#disturbs(offer.session, [...offer.paths, ...offer.ranges]);
  }

  #disturbs(session: number, paths: readonly string[]): boolean {
    for (const footprint of this.#footprints.values()) {
      if (footprint.hasSession(session) || paths.some((path) => footprint.meets(path))) return true;
    }
    return false;
  }

  #add(offer: Offer): void {
    this.#waiting.add(offer);
    this.#bytes += offer.bytes.byteLength;
    this.#sessions.set(offer.session, (this.#sessions.get(offer.session) ?? 0) + 1);
    for (const root of this.#roots()) if (root.governs(offer)) root.wake();
  }

  #remove(offer: Offer, result: Result | undefined): void {
    if (!this.#waiting.delete(offer)) return;
    offer.isResolved = true;
    this.#bytes -= offer.bytes.byteLength;
    const left = (this.#sessions.get(offer.session) ?? 1) - 1;
    if (left === 0) this.#sessions.delete(offer.session);
    else this.#sessions.set(offer.session, left);
    if (result !== undefined) offer.done?.(result);
  }
}
