import { parseAddress, wrongAddress } from "@meridian/input";
import type { IMembership, MeridianError } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { groupInWords } from "./fleet.ts";
import { findGroup, type GroupChoice, membershipAfter, withProgress } from "./group.ts";

/** Options for `member add`. */
export interface NewMember {
  readonly address: string;
  /** Voter group that the member will join when promoted. */
  readonly group?: string | undefined;
  readonly witness?: true | undefined;
}

/** Options for `member promote`. */
export interface Promotion {
  /** Voter group to join. Defaults to the group that was specified when each learner was added. */
  readonly group?: string | undefined;
  /** Members to remove in the same step. */
  readonly remove?: readonly string[] | undefined;
  /** Waits for lagging learners to catch up. */
  readonly wait?: true | undefined;
}

interface ChangeRequest {
  readonly add?: readonly {
    readonly node: string;
    readonly address: string;
    readonly region: string;
    readonly group: string;
    readonly role: string;
  }[];
  readonly promote?: readonly { readonly node: string; readonly group: string }[];
  readonly demote?: readonly string[];
  readonly remove?: readonly string[];
}

/** Implements `meridian member list`. */
export async function list(choice: GroupChoice, output: Output): Promise<ExitCode> {
  const { operator } = await findGroup(choice);
  await show(await operator.membership(), output, {});
  return exitCodes.ok;
}

/** `meridian member add`: adds a member as a learner. */
export async function add(
  choice: GroupChoice,
  node: string,
  { address, group = "", witness }: NewMember,
  output: Output,
): Promise<ExitCode> {
  if ((parseAddress(address)?.port ?? 0) === 0) {
    throw usageError(`the address must be ${wrongAddress(address)}`);
  }
  const role = witness === true ? "witness" : "";
  const member = { node, address, region: choice.region ?? "", group, role };
  const text = `${node} was added as a learner: start it, then promote it once it has caught up`;
  return await change(choice, { add: [member] }, { output, text });
}

/** `meridian member promote`: promotes learners to voters. */
export async function promote(
  choice: GroupChoice,
  nodes: readonly string[],
  { group = "", remove: leaving = [], wait }: Promotion,
  output: Output,
): Promise<ExitCode> {
  const request = { promote: nodes.map((node) => ({ node, group })), remove: leaving };
  const gone = leaving.length === 0 ? "" : `; ${listed(leaving)} left the cluster`;
  const text = `${listed(nodes)} ${have(nodes)} been promoted${gone}`;
  return await change(choice, request, { output, text, waits: wait === true });
}

/** `meridian member demote`: demotes voters to learners. */
export async function demote(
  choice: GroupChoice,
  nodes: readonly string[],
  output: Output,
): Promise<ExitCode> {
  const text = `${listed(nodes)} ${have(nodes)} been demoted`;
  return await change(choice, { demote: nodes }, { output, text });
}

/** `meridian member remove`: removes members permanently. */
export async function remove(
  choice: GroupChoice,
  nodes: readonly string[],
  output: Output,
): Promise<ExitCode> {
  const text =
    `${listed(nodes)} left the cluster; stop the removed processes. ` +
    "Their names cannot be reused";
  return await change(choice, { remove: nodes }, { output, text });
}

/** `meridian global hold`: pins leadership to a voter group, by default the current leader's. */
export async function hold(
  choice: GroupChoice,
  wanted: { readonly group?: string | undefined; readonly region?: string | undefined },
  output: Output,
): Promise<ExitCode> {
  const found = await findGroup(choice);
  if (found.isRegion) throw usageError(`${found.cluster} is a region; --cluster must name a group`);
  const group = wanted.group ?? groupToHold(await found.operator.membership(), wanted.region);
  const { membership, changed } = await withProgress(found, found.operator.hold(group));
  const text = `leadership stays in site ${group} until the hold is released`;
  if (membership !== undefined) await show(membership, output, { changed, text });
  return exitCodes.ok;
}

/**
 * `meridian global release`: unpins leadership. If there is no leader because the pinned group is
 * down, it first asks voters of the other groups to campaign.
 */
export async function release(choice: GroupChoice, output: Output): Promise<ExitCode> {
  const found = await findGroup(choice);
  const released = await withProgress(found, found.operator.release());
  const { membership, changed, elected } = released;
  const text = "the leadership hold was released";
  if (elected !== "" && output !== "json") {
    await print(`there was no leader: ${elected} was elected manually\n`);
  }
  if (membership !== undefined) await show(membership, output, { changed, text, elected });
  return exitCodes.ok;
}

async function change(
  choice: GroupChoice,
  request: ChangeRequest,
  { output, text, waits = false }: { output: Output; text: string; waits?: boolean },
): Promise<ExitCode> {
  const waitsFor = ({ hint }: MeridianError): boolean =>
    waits && ["learner-behind", "in-flight"].includes(hint);
  const found = await findGroup(choice, waitsFor);
  const answer = await withProgress(found, found.operator.change(request));
  const { changed, index, membership } = answer;
  if (membership === undefined) return exitCodes.ok;
  await show(await membershipAfter(found, membership), output, { changed, index, text });
  return exitCodes.ok;
}

interface ShownResult {
  readonly changed?: boolean;
  readonly index?: number;
  readonly text?: string;
  /**
   * The node that was elected in order to release a hold, or "" if no election was needed. Set only
   * by `global release`.
   */
  readonly elected?: string;
}

/** Prints the outcome of a change and the resulting membership. */
async function show(membership: IMembership, output: Output, result: ShownResult): Promise<void> {
  const { cluster, leader, term, heldBy, changing, members } = membership;
  const { changed, index, text = "", elected } = result;
  if (output === "json") {
    const outcome = changed === undefined ? {} : { changed, ...(index ? { index } : {}) };
    const election = elected === undefined ? {} : { elected };
    return await printJson({ ...outcome, ...election, ...membership });
  }
  if (changed !== undefined)
    await print(`${changed ? text : "nothing to do: already in the requested state"}\n\n`);
  const led = leader === "" ? "no leader" : `leader ${leader}`;
  const held = heldBy === "" ? "" : `; leadership is held by site ${heldBy}`;
  const open = changing ? "; a membership change is in progress" : "";
  await print(`${cluster}: ${led}, term ${term}${held}${open}\n`);
  const head = ["MEMBER", "STANDING", "GROUP", "REGION", "STATE", "BEHIND", "ADDRESS"];
  const rows = members.map(({ node, standing, leaving, group, region, ...member }) => {
    const { state, active, behind, address } = member;
    const told = state === "" ? "" : active ? state : "is not responding";
    return [
      node,
      leaving ? `${standing}, leaving` : standing,
      group,
      region,
      told,
      state === "" ? "" : behind,
      address === "" ? "unknown" : address,
    ];
  });
  await print(table(head, rows));
}

function groupToHold(
  { cluster, members, leader }: IMembership,
  region: string | undefined,
): string {
  const voters = members.filter(({ standing }) => standing === "voter");
  const found = voters.find((member) =>
    region === undefined ? member.node === leader : member.region === region,
  );
  if (found !== undefined) return found.group;
  const regions = [...new Set(voters.map((member) => member.region))].join(", ");
  if (region === undefined) {
    throw usageError(`${groupInWords(cluster)} has no leader; select a site with --group`);
  }
  throw usageError(`${region} has no site of voters; regions with sites: ${regions}`);
}

function listed(nodes: readonly string[]): string {
  return nodes.join(", ");
}

function have(nodes: readonly string[]): string {
  return nodes.length === 1 ? "has" : "have";
}
