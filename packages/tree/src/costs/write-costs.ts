import type { Command, Operation } from "../command.ts";
import { heapBytesPerIncoming, heapOfZnodes } from "../footprint.ts";
import { directoryOf } from "../keys/key-range.ts";
import { visitKeys } from "../keys/key-walk.ts";
import { isGuestOrCopy } from "../sessions/guests.ts";
import type { State } from "../state.ts";
import {
  addGrowth,
  footprintAt,
  type Growth,
  growthOf,
  noGrowth,
  registerBytesAt,
} from "./growth.ts";
import { countAncestors, type Touch, touchesOf, type ZnodeCount } from "./touches.ts";
import { weigh, type Weights } from "./weights.ts";

/** The most that a command can take, whatever comes before it in the log. Ranges are left out. */
export interface Cost {
  readonly touches: readonly Touch[];
  /** The znodes that it changes. Every ancestor that it may create counts, and every weight. */
  readonly znodes: number;
  /** The weights of the heavy znodes that it may leave. */
  readonly weights: Weights;
  /** The heap that it takes until it has been applied and answered. */
  readonly commandBytes: number;
  /** What stays in the tree. */
  readonly growth: Growth;
}

/**
 * The heap of a change until it is answered: its znode, the step that undoes it, its Stat, and its
 * event. Up to 1,400 bytes were measured without a watcher.
 */
const changeBytes = 1_792;
/** A register exists as parsed data, as a merged value, and as text for the history. */
const registerCopies = 3;
/** The heap of a part's result, which its session remembers. See `sizeOfResult`. */
const resultBytes = { plain: 96, withStat: 352 };
/** Results up to this size are not growth, so that a small multi works on a full tree. */
const freeResultBytes = 64 * 1024;

/** The heap that changes take until their command has been applied and answered. */
export function heapOfChanges({ znodes, pathLength }: Readonly<ZnodeCount>): number {
  return znodes * changeBytes + 2 * pathLength;
}

/** Estimates what commands will take before they are applied. It changes nothing. */
export class WriteCosts {
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
  }

  /** Whether a short multi may repeat a large weight; see `weightOf`. */
  get hasHeavy(): boolean {
    return this.#state.nodes.hasHeavy;
  }

  /**
   * The cost of a command. This takes time in proportion to its length. `coming` looks up the
   * `weights` of the commands that are ahead of it.
   */
  of(
    { operation, owner, session }: Pick<Command, "operation" | "owner" | "session">,
    coming: (key: string) => number = () => 0,
  ): Cost {
    const touches = touchesOf(operation, owner ?? session);
    const changes = ancestorsIn(touches);
    const results = resultBytesOf(operation);
    let growth = { ...noGrowth, heapBytes: heapOfZnodes(changes) + results };
    let otherBytes = results;
    for (const { path, effect, data, accessBytes = 0 } of touches) {
      changes.znodes += 1;
      changes.pathLength += path.length;
      otherBytes += accessBytes;
      if (effect === "remove") continue;
      const registerBytes = data === undefined ? 0 : registerBytesAt(this.#state, path, data);
      otherBytes += registerCopies * registerBytes;
      const size = { dataLength: data?.byteLength ?? 0, accessBytes, registerBytes };
      growth = addGrowth(growth, footprintAt(this.#state, path, size));
    }
    if (operation.kind === "store") growth = this.#growthOfPart(operation);
    const { repeatedBytes, given } = weigh(this.#state, operation, touches, coming);
    changes.znodes += Math.floor(repeatedBytes / changeBytes);
    const commandBytes = heapOfChanges(changes) + otherBytes;
    return { touches, znodes: changes.znodes, weights: given, commandBytes, growth };
  }

  /** The most znodes that an operation names or implies. This is far cheaper than `of`. */
  znodesOf(operation: Operation): number {
    const touches = touchesOf(operation, 0);
    return touches.length + ancestorsIn(touches).znodes;
  }

  /** What an operation would add to the tree as it is now, less what it frees. */
  growthOf(operation: Operation): Growth {
    if (operation.kind === "store") return this.#growthOfPart(operation);
    const growth = growthOf(this.#state, operation, false);
    const results = resultBytesOf(operation);
    if (results <= freeResultBytes) return growth;
    return { ...growth, heapBytes: growth.heapBytes + results };
  }

  /**
   * Counts the keys in the ranges that an operation deletes, and stops beyond `znodesMax`. Of the
   * paths that `coming` lists, those count that may be in a range.
   */
  deletedBy(operation: Operation, znodesMax: number, coming: () => Iterable<string>): ZnodeCount {
    const count = { znodes: 0, pathLength: 0 };
    const steps = operation.kind === "values" ? operation.operations : [];
    const ranges = steps.filter((step) => step.kind === "clear-keys");
    const [first] = ranges;
    if (first === undefined) return count;
    const add = (path: string): boolean => {
      count.pathLength += path.length;
      return (count.znodes += 1) <= znodesMax;
    };
    for (const { root, range } of ranges) {
      visitKeys(this.#state.nodes, root, range, (_key, { path }) => add(path));
      if (count.znodes > znodesMax) return count;
    }
    const directory = ranges.length === 1 ? directoryOf(first.root, first.range) : first.root;
    for (const path of coming()) if (path.startsWith(directory)) add(path);
    return count;
  }

  /**
   * Counts the znodes that a command gives to each lease or door's session. One command deletes all
   * that such a session owns. Other sessions lose theirs in steps, and are left out.
   */
  gainsOf(touches: readonly Touch[]): ReadonlyMap<number, number> {
    const { nodes, sessions } = this.#state;
    const gains = new Map<number, number>();
    for (const { path, effect, owner = 0 } of touches) {
      if (owner === 0) continue;
      const session = sessions.get(owner);
      const isKept = effect === "put" && nodes.get(path)?.owner === owner;
      if (isKept || (session !== undefined && !isGuestOrCopy(session))) continue;
      gains.set(owner, (gains.get(owner) ?? 0) + 1);
    }
    return gains;
  }

  /** The number of znodes that all sessions own together. */
  get ownedCount(): number {
    return this.#state.nodes.ownedCount;
  }

  /** The number of znodes that a session owns. */
  ownedBy(session: number): number {
    return this.#state.nodes.ownedBy(session).size;
  }

  #growthOfPart({ nodes, leases }: Extract<Operation, { kind: "store" }>): Growth {
    let growth = noGrowth;
    for (const { path, data } of nodes) {
      const size = { dataLength: data.byteLength, accessBytes: 0 };
      growth = addGrowth(growth, footprintAt(this.#state, path, size));
    }
    const heapBytes = (nodes.length + leases.length) * heapBytesPerIncoming;
    return { ...growth, heapBytes: Math.max(heapBytes, growth.heapBytes) };
  }
}

function ancestorsIn(touches: readonly Touch[]): ZnodeCount {
  return countAncestors(touches.filter((touch) => touch.makesAncestors).map(({ path }) => path));
}

function resultBytesOf(operation: Operation): number {
  if (operation.kind !== "multi") return 0;
  return operation.operations.reduce((sum, { kind, path }) => {
    return sum + path.length + (kind === "delete" ? resultBytes.plain : resultBytes.withStat);
  }, 0);
}
