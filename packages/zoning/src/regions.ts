import {
  type IChangeRegion,
  invalidArgument,
  MeridianError,
  type OperationOptions,
  refuseEmptyNames,
} from "@meridian/wire";
import type { PlatformAccess } from "./access.ts";
import { askPlatform, awaitChange, changePlatform } from "./platform-request.ts";

/** A member of a region's cluster. */
export interface RegionMember {
  /** The member's node name. */
  readonly node: string;
  /** The member's address, as host:port. */
  readonly address: string;
  /** Alternative addresses (host:port), keyed by the caller's region. */
  readonly addressFrom?: Readonly<Record<string, string>>;
  /** Whether the member is non-voting. Defaults to false. */
  readonly isObserver?: boolean;
}

/** Options for removing a region. */
export interface RegionRemovalOptions extends OperationOptions {
  /** Reports what would prevent the removal, without removing the region. */
  readonly dryRun?: boolean | undefined;
  /**
   * Proceeds even if a region is unreachable. Writes that exist only in the removed region are
   * lost. Also gives up the etcd stores that stayed there, as `GroupRemovalOptions.force` does.
   */
  readonly force?: boolean | undefined;
}

/** The result of adding or removing a region, or of a dry run. */
export interface RegionChange {
  readonly region: string;
  /** Obstacles to the removal, each with its remedy. Empty unless this was a dry run. */
  readonly obstacles: readonly string[];
  /** Regions that do not respond. */
  readonly silent: readonly string[];
  /** Regions amid a resync of the region. After a forced removal, they may keep half of a multi. */
  readonly torn: readonly string[];
  /** The platform's regions after the change. */
  readonly regions: readonly string[];
}

/** Time allowed for the servers to query all regions and wait for their last writes. */
const changeMs = 30_000;

/** Adds regions to the platform, and removes them. */
export class Regions {
  readonly #context: PlatformAccess;

  /** Use `Meridian.regions` instead of calling this constructor. */
  constructor(context: PlatformAccess) {
    this.#context = context;
  }

  /** The regions with a node of any role, as far as this client knows. */
  get sites(): readonly string[] {
    return this.#context.directory.sites.all;
  }

  /** The regions with a cluster, as far as this client knows. */
  get names(): readonly string[] {
    return this.#context.directory.regions;
  }

  /**
   * Adds a running regional cluster to the platform. No other node needs a restart.
   * @throws {MeridianError} REGION_UNAVAILABLE when the cluster does not respond or is not
   * replicating from the platform; BAD_ARGUMENTS; UNKNOWN if it may have been added all the same.
   */
  async add(
    region: string,
    members: readonly RegionMember[],
    options: OperationOptions = {},
  ): Promise<RegionChange> {
    this.#context.checkOptions?.("operation", options);
    if (!(members?.length > 0))
      throw invalidArgument("a region must have at least one member", members);
    const all = members.map((member) => ({ addressFrom: {}, isObserver: false, ...member }));
    return await changeCluster(this.#context, { region, members: all }, options);
  }

  /**
   * Removes a region permanently, once the other regions have received all its writes.
   * @throws {MeridianError} BAD_ARGUMENTS, listing what still depends on the region;
   * REGION_UNAVAILABLE if a region is unreachable; UNKNOWN if it may be removed all the same.
   */
  async remove(region: string, options: RegionRemovalOptions = {}): Promise<RegionChange> {
    this.#context.checkOptions?.("removal", options);
    const { dryRun = false, force = false } = options;
    return await changeCluster(this.#context, { region, dryRun, force }, options);
  }
}

/** Has the servers add or remove a region or a group. */
export async function changeCluster(
  context: PlatformAccess,
  change: Partial<IChangeRegion> & Pick<IChangeRegion, "region">,
  options: OperationOptions,
): Promise<RegionChange> {
  const none = { members: [], voters: [], isGroup: false, dryRun: false, force: false };
  const changeRegion = { ...none, ...change };
  const { region: name, dryRun } = changeRegion;
  if (typeof name !== "string") throw invalidArgument("a region must have a name", name);
  refuseEmptyNames({ name });
  const asked = { ...options, deadlineMs: options.deadlineMs ?? changeMs };
  const { region, failure } = dryRun
    ? await askPlatform(context, { changeRegion }, asked)
    : await changePlatform(context, { changeRegion }, asked, inDoubt);
  if (failure !== undefined) throw MeridianError.fromWire(failure);
  if (region === undefined) throw new MeridianError("CORRUPT", "the response contains no region");
  if (!dryRun) await awaitChange(context, options);
  return region;
}

function inDoubt(cause: MeridianError): MeridianError {
  const message =
    `whether the regions change is not known (${cause.description}): ` +
    "it is safe to repeat the request";
  return new MeridianError("UNKNOWN", message, { cause });
}
