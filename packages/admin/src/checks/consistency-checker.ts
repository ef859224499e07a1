import { isGroup } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import type { CheckedClient } from "./checked-client.ts";
import { type ClusterCoverage, type Coverage, folderIn, gapsOf, skipped } from "./coverage.ts";
import { MirrorCheck } from "./mirror-check.ts";
import { RegisterCheck } from "./register-check.ts";
import { noteReplicas } from "./replicas.ts";
import { type ConsistencyScore, CheckTally, type Violation } from "./tally.ts";

/** Options for `ConsistencyChecker`. */
export interface ConsistencyCheckerOptions {
  /** Returns an unused name for a register node. The node expires after the checker stops. */
  readonly newName: () => string;
  /** The only cluster to write to. Defaults to all that have a place for a register. */
  readonly cluster?: string | undefined;
  /** Monotonic time in milliseconds. */
  readonly nowMs: () => number;
  readonly random: () => number;
  readonly onViolation: (violation: Violation) => void;
}

/**
 * Checks the consistency guarantees of a live platform, with a register in each cluster that has a
 * place for one. It also compares mirrors with their owners, and replicas with each other.
 */
export class ConsistencyChecker {
  readonly #options: ConsistencyCheckerOptions;
  readonly #tally: CheckTally;
  readonly #mirrors: MirrorCheck;
  /** One client per checked region. The first is the writer. */
  readonly #clients: CheckedClient[] = [];
  readonly #registers = new Map<string, RegisterCheck>();
  /** The checks that have not finished their last round. */
  readonly #busy = new Set<object>();
  /** Each check takes the regions in turn, however many rounds it has missed. */
  readonly #turns = new WeakMap<object, number>();
  #fleet: Pick<FleetStatus, "clusters" | "zones"> = { clusters: {} };

  constructor(options: ConsistencyCheckerOptions) {
    this.#options = options;
    this.#tally = new CheckTally(options.onViolation);
    this.#mirrors = new MirrorCheck(this.#tally, options.random);
  }

  /** Adds the client's region to the regions that are checked. */
  add(client: CheckedClient): void {
    this.#clients.push(client);
  }

  get score(): ConsistencyScore {
    return this.#tally.score;
  }

  get coverage(): Coverage {
    const { clusters: all, zones } = this.#fleet;
    const clusters = Object.keys(all).map((cluster): ClusterCoverage => {
      const register = this.#registers.get(cluster);
      if (register !== undefined) return { cluster, ...register.coverage };
      if (this.#isChosen(cluster) && all[cluster]?.leader === "")
        return { cluster, state: "failing", reason: "no leader is known", strictReads: 0 };
      const kind = isGroup(all[cluster]) ? "group" : "region";
      const reason = skipped[this.#isChosen(cluster) ? kind : "unchosen"];
      return { cluster, state: "skipped", reason, strictReads: 0 };
    });
    const readFrom = this.#clients.map(({ region }) => region).sort();
    return { clusters, readFrom, gaps: gapsOf(clusters, zones) };
  }

  /**
   * Runs one round of each check that has finished its last. Calls may overlap, so that a lost
   * cluster does not hold up the others. Never rejects.
   */
  async round(): Promise<void> {
    const clients = this.#clients;
    const rounds = [...this.#registers.values(), this.#mirrors].map(async (check) => {
      const turn = this.#turns.get(check) ?? 0;
      const writer = clients[0];
      const reader = clients[turn % clients.length];
      if (writer === undefined || reader === undefined || this.#busy.has(check)) return;
      this.#turns.set(check, turn + 1);
      this.#busy.add(check);
      await check.look(writer, reader).finally(() => this.#busy.delete(check));
    });
    // An operation that fails counts as no check, since availability is measured elsewhere.
    await Promise.allSettled(rounds);
  }

  /** Learns which clusters to check, and compares the replica digests of each. */
  noteFleet(fleet: FleetStatus): void {
    noteReplicas(fleet, this.#tally);
    const { clusters, zones = this.#fleet.zones } = fleet;
    if (zones === undefined) return;
    this.#fleet = { clusters, zones };
    const { newName, nowMs } = this.#options;
    for (const cluster of new Set([...this.#registers.keys(), ...Object.keys(clusters)])) {
      const isWanted = cluster in clusters && this.#isChosen(cluster);
      const folder = isWanted ? folderIn(cluster, isGroup(clusters[cluster]), zones) : undefined;
      const known = this.#registers.get(cluster);
      if (known?.folder === folder) continue;
      known?.stop();
      this.#registers.delete(cluster);
      if (folder === undefined) continue;
      const options = { cluster, folder, name: newName(), nowMs };
      this.#registers.set(cluster, new RegisterCheck(options, this.#tally));
    }
  }

  /** Closes the watches. The caller remains responsible for closing the clients. */
  stop(): void {
    for (const register of this.#registers.values()) register.stop();
  }

  #isChosen(cluster: string): boolean {
    return (this.#options.cluster ?? cluster) === cluster;
  }
}
