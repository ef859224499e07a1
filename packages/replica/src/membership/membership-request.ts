import { type IChangeMembersRequest, type INodeAddress, MeridianError } from "@meridian/wire";
import type { Place } from "@meridian/serving";
import type { MembershipChange, NewMember } from "./membership-plan.ts";

/** Maximum number of names in one change. */
const namesMax = 32;
const addressLengthMax = 300;
const namePattern = /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?$/;
const nameForm = "lower-case letters, digits, dots and dashes (at most 63)";
const addressPattern = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):(?<port>\d{1,5})$/;

/**
 * Parses a membership change from a request.
 * @throws {MeridianError} BAD_ARGUMENTS, stating the expected and the actual value.
 */
export function changeOf(request: IChangeMembersRequest, place: Place): MembershipChange {
  const { add, promote, demote, remove } = request;
  const promoted = promote.map(({ node }) => node);
  const names = [...add.map(({ node }) => node), ...promoted, ...demote, ...remove];
  if (names.length === 0) throw bad("expected at least one member to change, found none");
  if (names.length > namesMax) {
    throw bad(`expected at most ${namesMax} members in one change, found ${names.length}`);
  }
  for (const name of names) mustBeName(name, "for a member");
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw bad(`${twice} appears twice in the change; list each member once`);
  return { add: add.map((node) => newMember(node, place)), promote, demote, remove };
}

function newMember(node: INodeAddress, { cluster, tier }: Place): NewMember {
  const isGlobal = tier === "global";
  const { role, group, address, addressFrom } = node;
  const region = node.region === "" && !isGlobal ? cluster : node.region;
  if (node.cluster !== "" && node.cluster !== cluster) {
    throw bad(`${node.node} is configured for ${node.cluster}, but this cluster is ${cluster}`);
  }
  mustBeName(region, `for the region of ${node.node}`);
  if (!isGlobal && region !== cluster) {
    throw bad(
      `members of a regional cluster must be in its region: expected ${cluster}, found ${region}`,
    );
  }
  const roles = isGlobal ? ["", "global-voter", "witness"] : ["", "regional-voter"];
  roles.push(...(isGlobal ? [] : ["regional-observer"]));
  if (!roles.includes(role)) {
    throw bad(`expected the role of ${node.node} to be one of ${named(roles)}, found ${role}`);
  }
  if (group !== "") mustBeName(group, "for a site");
  for (const text of [address, ...Object.values(addressFrom)]) mustBeAddress(text, node.node);
  for (const from of Object.keys(addressFrom)) mustBeName(from, "for a region");
  return { node: node.node, region, role, group, address, addressFrom: { ...addressFrom } };
}

function mustBeName(name: string, whose: string): void {
  if (namePattern.test(name)) return;
  throw bad(`expected a name ${whose}, made of ${nameForm}; found ${shown(name)}`);
}

function mustBeAddress(address: string, node: string): void {
  const port = Number(addressPattern.exec(address)?.groups?.["port"] ?? 0);
  if (port > 0 && port <= 65_535 && address.length <= addressLengthMax) return;
  throw bad(`expected host:port for ${node}, such as 127.0.0.1:7400; found ${shown(address)}`);
}

/** Truncates text from the request and puts it on one line. */
function shown(text: string): string {
  return text === "" ? "none" : JSON.stringify(text.slice(0, 80));
}

function named(roles: readonly string[]): string {
  return roles.filter((role) => role !== "").join(", ");
}

function bad(message: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", message);
}
