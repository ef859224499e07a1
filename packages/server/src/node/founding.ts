import type { Channel } from "@meridian/transport";
import { zonesPath } from "@meridian/tree";
import { Consistency } from "@meridian/wire";

import { defaultZones, hasGlobalTier, zonesOwnedBy } from "../config/default-zones.ts";
import type { NodeConfig, ZoneConfig } from "../config/node-config.ts";
import type { Log } from "../observability/log.ts";
import { isFurtherGroup } from "./tier-options.ts";

type Member = Pick<Channel, "execute" | "status" | "topology">;

/** Options for `FoundingZones`. */
export interface FoundingOptions {
  readonly config: NodeConfig;
  /** Returns a connection to `host:port`. The caller must not close it. */
  readonly connect: (address: string) => Member;
  readonly log: Log;
}

const deadlineMs = 2_000;
/** Number of polling rounds between log lines that report what the node is waiting for. */
const logRounds = 20;

/**
 * Finds the zone table that a cluster bootstraps with. Without a global tier, all regions must
 * agree on which one owns `/`, so a joining region adopts the existing table. If no region has
 * bootstrapped yet, the first in name order does so.
 *
 * Suppose region A runs alone, and B and C join it. Both adopt A's table, so A owns `/`. If A does
 * not respond, they wait: if B bootstrapped by itself, two regions would own `/` permanently.
 */
export class FoundingZones {
  readonly #options: FoundingOptions;
  #found: Buffer | undefined;
  #asking = false;
  #rounds = 0;

  constructor(options: FoundingOptions) {
    this.#options = options;
    const { config } = options;
    // A group's file may assign it a zone that the platform has given to another.
    if (isFurtherGroup(config)) return;
    const known = config.zones ?? (hasGlobalTier(config) ? defaultZones : undefined);
    if (known !== undefined) this.#found = textOf(known);
    else if (this.#others().length === 0) this.#found = textOf(zonesOwnedBy(config.region));
  }

  /**
   * The table as JSON. While it is undefined, each access starts a lookup unless one is running.
   */
  get table(): Buffer | undefined {
    if (this.#found === undefined && !this.#asking) {
      this.#asking = true;
      void this.#ask().finally(() => (this.#asking = false));
    }
    return this.#found;
  }

  #others(): readonly string[] {
    const { region, regions } = this.#options.config;
    return Object.keys(regions).filter((name) => name !== region && regions[name]?.length !== 0);
  }

  async #ask(): Promise<void> {
    const { config, log } = this.#options;
    if (isFurtherGroup(config)) return await this.#askGlobal();
    const others = this.#others();
    const answers = await Promise.all(others.map((region) => this.#askAny(config.regions[region])));
    const table = answers.find((answer) => typeof answer === "object");
    const isFirst = others.every((region) => config.region < region);
    if (table !== undefined) this.#found = table;
    else if (isFirst && answers.every((answer) => answer === "unfounded")) {
      this.#found = textOf(zonesOwnedBy(config.region));
    } else if (this.#rounds % logRounds === 0) {
      const text =
        "waiting for another region to report the owner of /; alternatively, " +
        "set the owner in `zones`";
      log.warn({ regions: others }, text);
    }
    this.#rounds += 1;
  }

  async #askGlobal(): Promise<void> {
    const { config, log } = this.#options;
    const table = await this.#askAny(config.global.filter(({ role }) => role !== "witness"));
    this.#rounds += 1;
    if (typeof table === "object") this.#found = table;
    else if (this.#rounds % (10 * logRounds) === 0)
      log.warn({}, "waiting for the global tier's zones");
  }

  /** Returns a cluster's table, "unfounded" if it has none yet, or undefined if none responds. */
  async #askAny(members: NodeConfig["global"] = []): Promise<Buffer | "unfounded" | undefined> {
    const { config, connect } = this.#options;
    for (const { address, addressFrom } of members) {
      try {
        const answer = await tableAt(connect(addressFrom[config.region] ?? address));
        if (answer !== undefined) return answer;
      } catch {
        // Try the next member.
      }
    }
    return undefined;
  }
}

async function tableAt(member: Member): Promise<Buffer | "unfounded" | undefined> {
  const { zones } = await member.topology({ deadlineMs });
  if (zones.length > 0) {
    const request = { get: { path: zonesPath }, consistency: Consistency.EVENTUAL };
    const { response } = await member.execute(request, { deadlineMs });
    const data = response?.node?.data;
    return data === undefined ? undefined : Buffer.from(data);
  }
  // A member that has just started may still have a table in its log. Only a leader that has
  // applied its whole log can confirm that there is none.
  const { state, appliedIndex, lastIndex } = await member.status({ deadlineMs });
  return state === "leader" && appliedIndex === lastIndex ? "unfounded" : undefined;
}

function textOf(zones: readonly ZoneConfig[]): Buffer {
  return Buffer.from(JSON.stringify(zones));
}
