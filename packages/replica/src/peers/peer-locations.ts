import type { Configuration } from "@meridian/consensus";
import { addressFor, type TopologyNode } from "@meridian/serving";
import { noteOf } from "../membership/member-note.ts";
import type { GroupMemberOptions } from "../member-options.ts";

/** Maximum number of peers whose reported address is remembered. */
const heardMax = 256;

type Settings = Pick<GroupMemberOptions, "place" | "topology">;

/** Knows where the other members are: from the settings, the configuration and their hellos. */
export class PeerLocations {
  readonly #options: Settings;
  readonly #configuration: () => Configuration;
  /** Addresses that peers reported when they connected. */
  readonly #heard = new Map<string, string>();

  /** `configuration` returns the newest configuration in the member's log. */
  constructor(options: Settings, configuration: () => Configuration) {
    this.#options = options;
    this.#configuration = configuration;
  }

  /** The address that a peer last reported. */
  reported(node: string): string | undefined {
    return this.#heard.get(node);
  }

  /** Returns the topology with the addresses that this cluster's members advertise. */
  advertised(topology: readonly TopologyNode[]): readonly TopologyNode[] {
    const { cluster } = this.#options.place;
    return topology.map((node) => {
      const address = node.cluster === cluster ? this.#heard.get(node.node) : undefined;
      return address === undefined || address === node.address ? node : { ...node, address };
    });
  }

  /** Address of a member that this node's settings do not list. */
  noted(node: string): string | undefined {
    const note = noteOf(this.#configuration(), node);
    // A new member does not yet have a configuration that lists the leader and its address.
    return note === undefined
      ? this.#heard.get(node)
      : addressFor(note, this.#options.place.region);
  }

  /** Region of a member of this cluster. */
  regionOf(node: string): string | undefined {
    const { place, topology } = this.#options;
    if (node === place.node) return place.region;
    const known = topology.find((one) => one.node === node && one.cluster === place.cluster);
    return known?.region ?? noteOf(this.#configuration(), node)?.region;
  }

  /** Records the address that a peer reported when it connected. */
  hear(from: string, address: string): void {
    if (address === "") return;
    if (this.#heard.size < heardMax || this.#heard.has(from)) this.#heard.set(from, address);
  }
}
