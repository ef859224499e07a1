import { sleep } from "@meridian/serving";
import { zonesPath, zonesWith } from "@meridian/zones";
import type { PlatformContext } from "./platform-context.ts";
import { silentMs } from "./regions-asked.ts";
import { theNode } from "./tables.ts";

/** Gives zones their `nextResidency`, which the handover refuses until all data is there. */
export class ResidencySwaps {
  readonly #context: PlatformContext;
  readonly #running = new Set<string>();

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader. */
  look(): void {
    for (const { prefix, nextResidency } of this.#context.member.tree.zonesInForce) {
      if (nextResidency === undefined || this.#running.has(prefix)) continue;
      this.#running.add(prefix);
      void this.#narrow(prefix).finally(() => this.#running.delete(prefix));
    }
  }

  async #narrow(prefix: string): Promise<void> {
    const { tables, clock, log } = this.#context;
    try {
      await tables.edit(theNode, () => {
        const { zones } = tables;
        const known = zones.find((zone) => zone.prefix === prefix);
        if (known?.nextResidency === undefined) return undefined;
        const { nextResidency: residency, ...zone } = known;
        return { [zonesPath]: zonesWith(zones, prefix, { ...zone, residency }) };
      });
    } catch (error) {
      log.warn({ zone: prefix, error: String(error) }, "a zone has yet to leave its old regions");
      await sleep(clock, silentMs);
    }
  }
}
