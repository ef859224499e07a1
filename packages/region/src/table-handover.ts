import type { Clock, Log, RemoteTree } from "@meridian/serving";
import {
  globalCluster,
  parseZones,
  tablesPath,
  type Tree,
  type ZoneTable,
  zonesHandedOver,
  zonesPath,
} from "@meridian/tree";
import { Command } from "@meridian/wire";

/** Options for `TableHandover`. */
export interface TableHandoverOptions {
  readonly region: string;
  readonly tree: () => Tree;
  /** The client for the global tier. */
  readonly owner: RemoteTree;
  /** Proposes a command to the region's log. */
  readonly propose: (command: Uint8Array) => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** Delay between attempts. */
const retryMs = 1_000;
/** Retry delay after a refusal that needs operator action. */
const refusedMs = 60_000;

const utf8 = new TextDecoder();

/**
 * Transfers the system tables under /meridian from a formerly standalone region to a new global
 * tier. Runs on the region's leader. All other data stays in place, with its sessions and locks.
 *
 * 1. The tables are copied to the global tier, with this region as the home of /.
 * 2. The region commits the same zone table to its own log, and then follows the global tier's.
 *
 * Between the steps, both tables assign the data to the same owner. After an interruption the steps
 * are repeated.
 */
export class TableHandover {
  readonly #options: TableHandoverOptions;
  #isBusy = false;
  #pausedUntilMs = 0;
  /** The last error logged, kept to suppress duplicates. */
  #reason = "";

  constructor(options: TableHandoverOptions) {
    this.#options = options;
  }

  /**
   * Starts or resumes the handover if this region owns the system tables. Call this periodically.
   */
  look(): void {
    const { tree, region, clock, log } = this.#options;
    if (tree().ownership(zonesPath).cluster !== region) return;
    if (this.#isBusy || clock.nowMs() < this.#pausedUntilMs) return;
    this.#isBusy = true;
    this.#pausedUntilMs = clock.nowMs() + retryMs;
    this.#handOver()
      .then((refusal) => {
        if (refusal === undefined) return;
        this.#pausedUntilMs = clock.nowMs() + refusedMs;
        log.error({ refusal }, "this region cannot join the global tier: it keeps its own zones");
      })
      .catch((error: unknown) => {
        const reason = String(error);
        if (reason === this.#reason) return;
        this.#reason = reason;
        log.warn({ error: reason }, "cannot transfer the zone table to the global tier yet");
      })
      .finally(() => {
        this.#isBusy = false;
      });
  }

  /** Runs both steps. Returns the reason if the handover is refused. */
  async #handOver(): Promise<string | undefined> {
    const { tree, region, owner, propose, clock, log } = this.#options;
    const { version } = tree().zones();
    const { zones } = tree().holding;
    if (zones.isMoving) return undefined;
    const text = zonesHandedOver(zones);
    const wanted = parseZones(text);
    if (typeof wanted === "string") return wanted;
    const node = await owner.read(zonesPath);
    // The global tier has not been bootstrapped yet.
    if (node?.stat === undefined) return undefined;
    const present = parseZones(utf8.decode(node.data));
    if (typeof present === "string") return present;
    const { cluster: home } = present.ownership("/");
    if (home !== globalCluster && home !== region) return `the home of / is ${home}`;
    if (utf8.decode(node.data) !== text) {
      const refusal = await this.#give(node.data, node.stat.version, text, present, wanted);
      if (refusal !== undefined) return refusal;
    }
    const timeMs = Math.floor(clock.wallMs());
    propose(Command.encode({ timeMs, grow: { regions: [], zones: Buffer.from(text), version } }));
    log.info({}, `transferred the zone table to the global tier; the home of / remains ${region}`);
    return undefined;
  }

  /** Writes the tables to the global tier, unless it has data on paths that this region owns. */
  async #give(
    before: Uint8Array,
    version: number,
    text: string,
    present: ZoneTable,
    wanted: ZoneTable,
  ): Promise<string | undefined> {
    const { owner } = this.#options;
    const used = await this.#usedZone(present, wanted);
    if (used !== undefined) return used;
    await this.#copyTables();
    await owner.write([{ set: { path: zonesPath, data: Buffer.from(text), version } }]);
    // Check again: a client may have written to the global tier just before the table changed.
    const usedSince = await this.#usedZone(wanted, wanted);
    if (usedSince === undefined) return undefined;
    await owner.write([{ set: { path: zonesPath, data: before, version: version + 1 } }]);
    return usedSince;
  }

  /** Describes a zone in which the global tier has nodes that it would no longer own, if any. */
  async #usedZone(present: ZoneTable, wanted: ZoneTable): Promise<string | undefined> {
    const { owner, region } = this.#options;
    const roots = present.roots([region]);
    for (const zone of present.zones) {
      const { prefix, consistency } = zone;
      const isWanted = wanted.ownership(prefix).cluster === globalCluster;
      if (isWanted || consistency === "eventual" || prefix.includes("{")) continue;
      const implied = roots.filter((path) => present.ownership(path).zone === zone).length;
      const { nodes = 0 } = (await owner.digest(prefix)) ?? {};
      if (nodes > implied) {
        return `the global tier already has znodes in ${prefix} (${nodes - implied})`;
      }
    }
    return undefined;
  }

  /** Copies the quotas, the access rules and all other tables except the zone table. */
  async #copyTables(): Promise<void> {
    const { tree, owner } = this.#options;
    const open = [tablesPath];
    for (let parent = open.pop(); parent !== undefined; parent = open.pop()) {
      for (const name of tree().children(parent)?.names ?? []) {
        const path = `${parent}/${name}`;
        const node = tree().get(path);
        if (path === zonesPath || node === undefined || node.stat.ephemeralOwner !== 0) continue;
        open.push(path);
        const { data } = node;
        const known = await owner.read(path);
        const isAlike = known !== undefined && Buffer.compare(known.data, data) === 0;
        if (isAlike) continue;
        const write = known === undefined ? { create: { path, data } } : undefined;
        await owner.write([write ?? { set: { path, data, version: -1 } }]);
      }
    }
  }
}
