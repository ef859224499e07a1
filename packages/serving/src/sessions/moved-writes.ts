import { type Operation, type Tree, writtenPaths } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";

/** The latest write to a zone that was refused with MOVED. */
interface MovedWrite {
  readonly path: string;
  readonly sequence: number;
  readonly untilMs: number;
}

/** How long a refusal holds back the writes of a client that does not acknowledge it. */
const heldMs = 10_000;
/** Maximum number of zones with a refusal. The oldest one is dropped. */
const zonesMax = 64;
const retryAfterMs = 50;

/**
 * Keeps a stream's writes to a zone in order around MOVED. Suppose the client sends writes 1 and 2,
 * the zone is sealed for 1, and the move is canceled before 2. The client sends 1 again as write 3,
 * so 2 must be refused too. Once the client has acknowledged the refusal of 1, it keeps the order
 * itself.
 */
export class MovedWrites {
  readonly #tree: () => Pick<Tree, "ownership">;
  readonly #nowMs: () => number;
  #moved: readonly MovedWrite[] = [];

  constructor(tree: () => Pick<Tree, "ownership">, nowMs: () => number) {
    this.#tree = tree;
    this.#nowMs = nowMs;
  }

  /** Records that this cluster does not take a write at present. */
  add(operation: Operation, sequence: number): void {
    const [path] = writtenPaths(operation);
    if (path === undefined) return;
    const others = this.#moved.filter((each) => !this.#isSameZone(each.path, path));
    const added = { path, sequence, untilMs: this.#nowMs() + heldMs };
    this.#moved = [...others, added].slice(-zonesMax);
  }

  /** Refuses a write that would overtake a refused one. */
  refuse(operation: Operation, sequence: number, acknowledged: number): Refusal | undefined {
    if (this.#moved.length === 0) return undefined;
    const nowMs = this.#nowMs();
    this.#moved = this.#moved.filter(
      (each) => each.sequence > acknowledged && each.untilMs > nowMs,
    );
    const [path = "/"] = writtenPaths(operation);
    const earlier = this.#moved.find((each) => this.#isSameZone(each.path, path));
    if (earlier === undefined || earlier.sequence >= sequence) return undefined;
    const message = `write ${earlier.sequence} met a zone move and must be sent again first`;
    return { code: "MOVED", message, retryAfterMs };
  }

  #isSameZone(a: string, b: string): boolean {
    const one = this.#tree().ownership(a);
    const other = this.#tree().ownership(b);
    return one.cluster === other.cluster && one.zone.prefix === other.zone.prefix;
  }
}
