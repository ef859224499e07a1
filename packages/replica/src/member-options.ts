import type { Configuration, Random } from "@meridian/consensus";
import type { Storage } from "@meridian/storage";
import type { Channel, PeerHandler, PeerTransport } from "@meridian/transport";
import type { Operation, Tree } from "@meridian/tree";
import type { IMeetResponse } from "@meridian/wire";
import type { AdmissionOptions } from "./recovery/admission.ts";
import type { NodeFacilities, Place, TopologyNode } from "@meridian/serving";
import type { MemoryBudget } from "./health/capacity.ts";
import type { ReplicaTiming } from "./replica-options.ts";
import type { MemberLimits } from "./member-limits.ts";
import type { MemberTier } from "./member-tier.ts";

/** The first command in a cluster's log. */
type Founding = Extract<Operation, { kind: "bootstrap" }>;

/**
 * The dependencies of a group member. The storage belongs to the caller, which closes it after
 * `stop`.
 */
export interface GroupMemberOptions
  extends NodeFacilities, Pick<AdmissionOptions, "rejoins" | "onSuperseded"> {
  readonly place: Place;
  readonly incarnation: number;
  readonly role: TopologyNode["role"];
  readonly group: string;
  readonly configuration: Configuration;
  readonly timing: ReplicaTiming;
  readonly storage: Storage;
  readonly tree: Tree;
  /**
   * Connects to the peers. `noted` returns the host:port of a member that was added at runtime, if
   * known. `reported` returns the address that a member last advertised, which may differ from the
   * configured one.
   */
  readonly connect: (
    handler: PeerHandler,
    noted: (node: string) => string | undefined,
    reported: (node: string) => string | undefined,
  ) => PeerTransport;
  readonly random: Random;
  readonly fatal: (error: Error) => void;
  /** Called with every response to this member's `meet` requests. */
  readonly onMet?: (answer: IMeetResponse) => void;
  /** Tree sizes at which writes that add data are refused. Unlimited by default. */
  readonly memoryBudget?: MemoryBudget | undefined;
  /** Returns the shared connection to an address. If unset, no other cluster is ever called. */
  readonly operate?: (address: string) => Channel;
  readonly limits: MemberLimits;
  readonly tier?: MemberTier;
  /**
   * The command with which the first leader bootstraps the cluster. If this is a function, the
   * leader of a cluster that is not yet bootstrapped calls it every turn until it returns a
   * command.
   */
  readonly bootstrap: Founding | (() => Founding | undefined);
}
