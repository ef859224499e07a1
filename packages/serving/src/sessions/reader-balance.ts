import type { Channel } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";
import { type Clock, inStep } from "../clock.ts";
import type { Place } from "../serving-node.ts";
import { addressFor, type TopologyNode } from "../topology.ts";

/** A client's stream, as seen by the read balancer. */
export interface ReadingStream {
  /** Number of read requests since the balancer last reset this counter. */
  reads: number;
  writes: number;
  /** Whether the stream's client may honor a request to move. */
  readonly isMovable: boolean;
  askToMove(node: string): void;
}

/** The dependencies of `ReaderBalance`. */
export interface BalanceOptions {
  readonly place: Place;
  readonly clock: Clock;
  readonly streams: () => Iterable<ReadingStream>;
  readonly topology: () => readonly TopologyNode[];
  readonly operate: (address: string) => Channel;
}

const periodMs = 2_000;
/**
 * Read rate per second below which a node is not considered busy, and does not query other nodes.
 */
const busyRate = 100;
/** A node sheds readers while its read rate is at least this multiple of an observer's rate. */
const imbalance = 1.5;
/** Fraction of a node's readers that are asked to move in one period. */
const movedShare = 0.1;
/** A client whose fraction of writes exceeds this is better served by the leader. */
const writeShare = 0.05;

/**
 * Spreads readers over the observers of a region. Clients choose a node when they connect, and
 * would never discover an observer added later. A busy member therefore queries the observers'
 * load, and asks a few of its readers to move to the least loaded one.
 */
export class ReaderBalance {
  /** Reads per second during the last period. */
  rate = 0;
  /** Stops the periodic work. */
  readonly stop: () => void;
  readonly #options: BalanceOptions;
  #sinceMs: number;

  constructor(options: BalanceOptions) {
    this.#options = options;
    this.#sinceMs = options.clock.nowMs();
    this.stop = inStep(options.clock, periodMs, () => void this.#look());
  }

  async #look(): Promise<void> {
    const readers = this.#measure();
    if (this.rate < busyRate) return;
    const [idlest] = (await this.#observers()).toSorted((a, b) => a.rate - b.rate);
    if (idlest === undefined || this.rate <= imbalance * idlest.rate) return;
    // Do not move a reader if that would only reverse the imbalance.
    let excess = (this.rate - idlest.rate) / 2;
    let left = Math.ceil(movedShare * readers.size);
    for (const [stream, rate] of readers) {
      if (rate > excess) continue;
      stream.askToMove(idlest.node);
      excess -= rate;
      if ((left -= 1) === 0) break;
    }
  }

  /** Ends a measurement period. Returns the movable streams with their reads per second. */
  #measure(): ReadonlyMap<ReadingStream, number> {
    const nowMs = this.#options.clock.nowMs();
    const seconds = Math.max(nowMs - this.#sinceMs, periodMs / 2) / 1_000;
    const readers = new Map<ReadingStream, number>();
    this.#sinceMs = nowMs;
    this.rate = 0;
    for (const stream of this.#options.streams()) {
      const { reads, writes } = stream;
      this.rate += reads / seconds;
      if (stream.isMovable && writes < writeShare * reads) readers.set(stream, reads / seconds);
      stream.reads = stream.writes = 0;
    }
    return readers;
  }

  /** The other observers of this node's cluster and region that accept readers, with their load. */
  async #observers(): Promise<readonly { readonly node: string; readonly rate: number }[]> {
    const { place, topology, operate } = this.#options;
    const observers = topology().filter(({ node, role, cluster, region }) => {
      const isNear = cluster === place.cluster && region === place.region;
      return isNear && role === "regional-observer" && node !== place.node;
    });
    const answers = observers.map(async (observer) => {
      try {
        const channel = operate(addressFor(observer, place.region));
        const request = { readRate: {}, ownWork: true };
        const { response } = await channel.execute(request, { deadlineMs: periodMs / 2 });
        return [{ node: observer.node, rate: response?.count?.count ?? Infinity }];
      } catch (error) {
        // The observer is down or lagging.
        if (error instanceof MeridianError) return [];
        throw error;
      }
    });
    return (await Promise.all(answers)).flat();
  }
}
