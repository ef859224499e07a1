import { type Group, standIn } from "@meridian/replica/harness";
import type { Storage } from "@meridian/storage";
import { repairableParts } from "../repairable-parts.ts";
import type { Ledger } from "./ledger.ts";

/** The parts of the world that `Rot` uses. */
export interface RottingWorld {
  readonly group: Group;
  readonly ledger: Ledger;
  readonly damages: { isSound(name: string): boolean };
  /** A random integer in [0, bound). */
  below(bound: number): number;
  pick<T>(items: readonly T[]): T | undefined;
  count(kind: string): void;
}

/**
 * Damages the files of running nodes, of any number at once. Their memory is intact, so nothing may
 * be lost: each must keep running, and be fit for a restart again before the run ends.
 */
export class Rot {
  readonly #world: RottingWorld;
  /** The nodes that may have damaged files, each with the clean verifications since the damage. */
  readonly #rotten = new Map<string, { passes: number }>();

  constructor(world: RottingWorld) {
    this.#world = world;
  }

  /** The nodes that may still have damaged files. */
  get names(): readonly string[] {
    return [...this.#rotten.keys()];
  }

  /** Whether a node may still have damaged files. */
  has(name: string): boolean {
    return this.#rotten.has(name);
  }

  /** Stops following a node, because it ends or its disk fails. */
  forget(name: string): void {
    this.#rotten.delete(name);
  }

  /** Flips a bit in one of a node's files or records, truncates it, or deletes a file. */
  strike(name: string, isSnapshot: boolean): void {
    const world = this.#world;
    const disk = world.group.disk(name);
    if (disk === undefined || !this.#isAtRest(name, disk.files())) return;
    const random = (): number => world.below(2 ** 30) / 2 ** 30;
    const parts = isSnapshot ? (["snapshot"] as const) : repairableParts;
    const file = world.pick(
      disk
        .files()
        .filter((it) => (isSnapshot ? it.startsWith("snapshot") : !it.startsWith("values"))),
    );
    const dice = world.below(4);
    let what = `${file} is deleted`;
    if (dice === 0 && file !== undefined) disk.lose(file);
    else what = dice === 1 ? disk.truncate(random, parts) : disk.flipBit(random, parts);
    world.ledger.note(`the disk of ${name} rots: ${what}`);
    this.#rotten.set(name, { passes: 0 });
    world.count("rot");
    if (this.#rotten.size > 1) world.count("rot on several members");
  }

  /** Wraps a node's storage to see when its files are known to be intact again. */
  watch(name: string, storage: Storage): Storage {
    const world = this.#world;
    const rotten = this.#rotten;
    async function* verify(): AsyncGenerator<number, void> {
      const since = rotten.get(name);
      yield* storage.verify();
      if (since === undefined || since !== rotten.get(name) || storage.damage !== undefined) return;
      // A rewrite ends a pass early, so one clean pass proves nothing.
      since.passes += 1;
      if (since.passes === 2) rotten.delete(name);
    }
    const rewrite: Storage["rewrite"] = async (snapshot) => {
      const { damage } = storage;
      if (!rotten.has(name) && world.damages.isSound(name)) {
        world.ledger.violate(`${name} found damage although nothing was wrong: ${damage}`);
      }
      await storage.rewrite(snapshot);
      world.ledger.note(`${name} has rewritten its files: ${damage}`);
      world.count("rewrite from memory");
    };
    return standIn(storage, { verify, rewrite });
  }

  /**
   * Whether a node's memory holds all that its snapshot files do. It does not while a snapshot is
   * being received or installed.
   */
  #isAtRest(name: string, files: readonly string[]): boolean {
    const { group } = this.#world;
    const { index = 0 } = group.life(name).storage.log.snapshot() ?? {};
    const snapshots = files.filter((file) => file.startsWith("snapshot-"));
    const isCurrent = snapshots.every((file) => file.startsWith(`snapshot-${index}-`));
    const member = group.member(name);
    const hasAll = member.isAdmitted && member.tree.appliedIndex >= index;
    return hasAll && isCurrent && snapshots.length <= 1;
  }
}
