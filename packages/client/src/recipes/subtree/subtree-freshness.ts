import type { ReadConsistency } from "@meridian/routing";
import type { MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { Position } from "../../causality/position.ts";
import { decodeToken } from "../../causality/token.ts";
import { existsDraft } from "../../operations/draft.ts";
import type { Receipt } from "../../operations/receipt.ts";
import { receipt } from "../../operations/result.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { mayPass } from "../waiting/retry.ts";

/** Interval between staleness checks. */
const probeMs = 2_000;
/** Maximum number of pending staleness checks, whose positions the watch has not reached yet. */
const probesMax = 8;

/** Callbacks to the owner of a copy. */
export interface FreshnessEvents {
  /** Whether the copy includes everything up to this position. */
  isCovered(position: Position): boolean;
  /** Called when the subtree becomes permanently unreadable. */
  onFailure(error: MeridianError): void;
}

interface Probe {
  readonly positions: readonly Position[];
  /** See `SubtreeFreshness.implied`. */
  readonly implied: readonly Position[];
  /** Time on the runtime clock at which the data at these positions was known to be current. */
  readonly asOfMs: number;
}

/**
 * Determines the maximum age of a copy. A read returns the current position of the history. Once
 * the copy has reached that position, it is at least as fresh as the read. The absence of events
 * proves nothing, because they may be delayed.
 */
export class SubtreeFreshness {
  readonly #context: RecipeContext;
  readonly #path: string;
  readonly #consistency: Exclude<ReadConsistency, "quorum">;
  readonly #events: FreshnessEvents;
  #asOfMs = -Infinity;
  #probes: Probe[] = [];
  #implied: readonly Position[] = [];
  #isRunning = false;
  #cancel: () => void = () => undefined;

  constructor(
    context: RecipeContext,
    path: string,
    consistency: Exclude<ReadConsistency, "quorum">,
    events: FreshnessEvents,
  ) {
    this.#context = context;
    this.#path = path;
    this.#consistency = consistency;
    this.#events = events;
  }

  /** Maximum age of the copy. */
  get stalenessMs(): number {
    this.#settle();
    const { runtime, suspensions } = this.#context;
    return runtime.nowMs() - this.#asOfMs + suspensions.sinceMs(this.#asOfMs);
  }

  /**
   * Later positions at which the data is the same. A mirror names its last transaction, but answers
   * only once it has all that the client has seen, including log entries that change no node.
   */
  get implied(): readonly Position[] {
    return this.#implied;
  }

  /**
   * Records that the subtree was read. No part of it is older than `asOfMs` on the runtime clock.
   */
  start(asOfMs: number): void {
    this.#asOfMs = asOfMs;
    this.#probes = [];
    this.#implied = [];
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#schedule();
  }

  stop(): void {
    this.#isRunning = false;
    this.#cancel();
  }

  #schedule(): void {
    if (!this.#isRunning) return;
    this.#cancel = this.#context.runtime.after(probeMs, () => void this.#probe());
  }

  async #probe(): Promise<void> {
    const { runtime, client } = this.#context;
    const sentAtMs = runtime.nowMs();
    const seen = decodeToken(client.token);
    try {
      const all = await Promise.all([
        this.#read(this.#path, this.#consistency),
        ...this.#readBelow(),
      ]);
      const receipts = all.filter((it) => it !== undefined);
      if (this.#probes.length < probesMax && receipts.length === all.length) {
        const positions = receipts.map(({ position }) => position);
        this.#probes.push({
          positions,
          implied: seen.filter((it) => positions.some((position) => isBefore(position, it))),
          asOfMs: sentAtMs - Math.max(...receipts.map(({ stalenessMs }) => stalenessMs)),
        });
      }
      this.#settle();
    } catch (error) {
      // Without responses the copy just grows staler. A permanent error closes it.
      if (this.#isRunning && !mayPass(error)) this.#events.onFailure(error as MeridianError);
    }
    this.#schedule();
  }

  /**
   * Reads one zone of each other owner below the root. A failure only lets the copy age: the watch
   * ends if such a zone is closed to it.
   */
  #readBelow(): readonly Promise<Receipt | undefined>[] {
    const { router } = this.#context;
    const roots = new Map(router.zonesBelow(this.#path).map((it) => [writersOf(it), it.prefix]));
    roots.delete(writersOf(router.policyOf(this.#path)));
    // A watch over several owners is served from mirrors, even if it is strict.
    const level = this.#consistency === "strict" ? "regional" : this.#consistency;
    return [...roots.values()].map((root) => this.#read(root, level).catch(() => undefined));
  }

  async #read(path: string, consistency: ReadConsistency): Promise<Receipt> {
    const asked = { path, consistency, maxStalenessMs: undefined };
    return receipt(await this.#context.router.read({ ...asked, draft: () => existsDraft(path) }));
  }

  #settle(): void {
    while (this.#probes.length > 0) {
      const [probe] = this.#probes;
      if (probe?.positions.every((it) => this.#events.isCovered(it)) !== true) return;
      this.#probes.shift();
      this.#asOfMs = Math.max(this.#asOfMs, probe.asOfMs);
      this.#implied = probe.implied;
    }
  }
}

/** A key that is the same for zones that the same clusters write. */
function writersOf({ consistency, home, replicate, residency }: ZonePolicy): string {
  return consistency === "eventual" ? JSON.stringify([replicate, residency]) : home;
}

function isBefore(one: Position, other: Position): boolean {
  const isSameLog = one.cluster === other.cluster && one.incarnation === other.incarnation;
  return isSameLog && one.index < other.index;
}
