import { invalidArgument, type OperationOptions } from "@meridian/wire";
import type { PlatformAccess } from "./access.ts";
import { changeCluster, type RegionChange, type RegionMember } from "./regions.ts";

/** A voter or witness of a group. */
export interface GroupVoter extends Omit<RegionMember, "isObserver"> {
  readonly region: string;
  /** The member's site, such as `primary`. */
  readonly group: string;
  /** Whether the member only votes and stores the log. Defaults to false. */
  readonly isWitness?: boolean;
}

/** Options for removing a group. */
export interface GroupRemovalOptions extends OperationOptions {
  /** Reports what would prevent the removal, without removing the group. */
  readonly dryRun?: boolean | undefined;
  /**
   * Proceeds even if the group still serves clients of zones that have left it. The keys of an etcd
   * store among them may get lower revisions; a dry run without `force` names those stores.
   */
  readonly force?: boolean | undefined;
}

/** Adds groups to the platform, and removes them. In the results, `region` names the group. */
export class Groups {
  readonly #context: PlatformAccess;

  /** Use `Meridian.groups` instead of calling this constructor. */
  constructor(context: PlatformAccess) {
    this.#context = context;
  }

  /** The groups, as far as this client knows. The first is `global`, the global tier. */
  get names(): readonly string[] {
    return this.#context.directory.sites.groups;
  }

  /**
   * Adds a running group to the platform. No other node needs a restart.
   * @throws {MeridianError} BAD_ARGUMENTS if it would not survive the loss of one of its regions;
   * REGION_UNAVAILABLE if it does not respond; UNKNOWN if it may have been added all the same.
   */
  async add(
    group: string,
    members: readonly GroupVoter[],
    options: OperationOptions = {},
  ): Promise<RegionChange> {
    this.#context.checkOptions?.("operation", options);
    if (!(members?.length > 0)) throw invalidArgument("a group must have a voter", members);
    const voters = members.map((member) => ({ addressFrom: {}, isWitness: false, ...member }));
    return await this.#change({ region: group, voters }, options);
  }

  /**
   * Removes a group permanently.
   * @throws {MeridianError} BAD_ARGUMENTS, listing the zones that still depend on the group.
   */
  async remove(group: string, options: GroupRemovalOptions = {}): Promise<RegionChange> {
    this.#context.checkOptions?.("removal", options);
    const { dryRun = false, force = false } = options;
    return await this.#change({ region: group, dryRun, force }, options);
  }

  async #change(
    change: Parameters<typeof changeCluster>[1],
    options: OperationOptions,
  ): Promise<RegionChange> {
    if (this.#context.directory.regions.includes(change.region)) {
      throw invalidArgument("a group cannot have the name of a region", change.region);
    }
    return await changeCluster(this.#context, { ...change, isGroup: true }, options);
  }
}
