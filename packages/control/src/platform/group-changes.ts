import { type AuditedCaller, isGroupMember, sitesOf } from "@meridian/serving";
import {
  faultOfRegion,
  faultOfVoters,
  globalCluster,
  type GroupVoter,
  shell,
  zonesPath,
} from "@meridian/tree";
import {
  type Encodable,
  type IChangeRegion,
  type IRegionChange,
  MeridianError,
  missing,
} from "@meridian/wire";
import { uncopied } from "./move-copies.ts";
import type { PlatformContext } from "./platform-context.ts";
import { addCluster } from "./region-changes.ts";
import { listWith, refuseObstacles } from "./region-removal.ts";
import { handOverStores, storeObstacles } from "./store-handover.ts";
import { theNode } from "./tables.ts";

/** Adds and removes the platform's groups. They are stored in the region list. */
export class GroupChanges {
  readonly #context: PlatformContext;
  #isListing = false;
  /** Whether the list has all groups of this node's configuration. */
  #isListed = false;

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader, and lists the groups of its configuration for all nodes. */
  look(): void {
    const { member, tables, topology, log } = this.#context;
    if (this.#isListed || this.#isListing) return;
    this.#isListing = true;
    const edit = tables.edit(theNode, () => {
      const listed = [globalCluster, ...member.tree.regionList.map(({ region }) => region)];
      const nodes = topology().filter((it) => isGroupMember(it) && !listed.includes(it.cluster));
      const entries = [...new Set(nodes.map(({ cluster }) => cluster))].map((group) => {
        const own = nodes.filter(({ cluster }) => cluster === group);
        return entryOf(
          group,
          own.map(({ role, ...node }) => ({ ...node, isWitness: role === "witness" })),
        );
      });
      this.#isListed = entries.length === 0;
      return this.#isListed ? undefined : listWith(this.#context, ...entries);
    });
    void edit
      .catch((error: unknown) => log.warn({ error: String(error) }, "failed to list the groups"))
      .finally(() => (this.#isListing = false));
  }

  /** Handles a caller's request. This node must have the current tables. */
  async answer(request: IChangeRegion, caller: AuditedCaller): Promise<Encodable<IRegionChange>> {
    const { member } = this.#context;
    const { region: group, voters, dryRun } = request;
    const known = { region: group, regions: member.tree.regions };
    if (voters.length === 0) return { ...known, obstacles: await this.#remove(request, caller) };
    const fault = member.tree.holding.isGroup
      ? (faultOfRegion(group)?.replace("region", "group") ?? faultOfVoters(group, voters))
      : "groups need a global tier: start one first";
    if (fault !== undefined) throw new MeridianError("BAD_ARGUMENTS", fault);
    return {
      ...known,
      ...(await addCluster(this.#context, entryOf(group, voters), caller, dryRun)),
    };
  }

  /** Returns the obstacles in a dry run. A group without zones has nothing to drain. */
  async #remove(
    { region: group, dryRun, force }: IChangeRegion,
    caller: AuditedCaller,
  ): Promise<readonly string[]> {
    const { member, tables, topology, log } = this.#context;
    if (member.tree.isRemoved(group)) return [];
    const groups = [...sitesOf(topology(), []).groups.keys()];
    if (!groups.includes(group)) {
      throw missing(`there is no group ${group}; the groups are ${groups.join(", ")}`);
    }
    if (dryRun) return this.#obstacles(group, force);
    refuseObstacles(this.#obstacles(group, force));
    await handOverStores(this.#context, group);
    await tables.edit(caller, () => {
      refuseObstacles(this.#obstacles(group, force));
      return {
        ...listWith(this.#context, { ...entryOf(group, []), state: "removed" }),
        [zonesPath]: tables.zones.map((zone) => uncopied(zone, group)),
      };
    });
    log.info({ group }, "a group was removed");
    return [];
  }

  #obstacles(group: string, force: boolean): readonly string[] {
    if (group === globalCluster) return ["the global tier stores the system tables, and must stay"];
    const { zones } = this.#context.tables;
    const ofZones = zones.flatMap(({ prefix, home, moving, copiedBy, stores = {} }) => {
      if (moving?.to === group) return `${prefix} is moving to ${group}: cancel that move first`;
      if (home === group) {
        const command = shell`meridian zone move ${prefix} --to HOME`;
        return `${prefix} has its home in ${group}: run \`${command}\` first`;
      }
      if (force || copiedBy?.includes(group) !== true) return [];
      if (Object.values(stores).includes(group)) return [];
      return (
        `${group} may still serve sessions and watches of ${prefix}: ` +
        "try again in half a minute, or force the removal to end them"
      );
    });
    return force ? ofZones : [...ofZones, ...storeObstacles(this.#context, group)];
  }
}

function entryOf(region: string, voters: readonly GroupVoter[]) {
  return { region, state: "added", members: [], voters, isLost: false } as const;
}
