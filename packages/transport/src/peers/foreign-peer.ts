import { MeridianError, type IPeerHello } from "@meridian/wire";
import { type Identity, identityUri } from "../identity/identity.ts";
import type { PeerIdentity, PeerMember } from "../service.ts";

/** A stream was refused because its sender is not a peer. */
export class ForeignPeerError extends MeridianError {
  constructor(reason: string, hint: string = "") {
    super("PERMISSION_DENIED", `refused as a stranger: ${reason}`, { hint });
  }
}

/** Hint in the refusal of a removed node. */
const departedHint = "departed";

/** The refusal of a node that was removed from the group. */
export function departed(node: string): ForeignPeerError {
  return new ForeignPeerError(`"${node}" was removed from the group`, departedHint);
}

/** Hint in the refusal of a node whose incarnation of the cluster was abandoned. */
const supersededHint = "superseded";

/** Whether a peer refused a stream because the cluster has a later incarnation. */
export function saysSuperseded(error: Error): boolean {
  return error instanceof MeridianError && error.hint === supersededHint;
}

/** Whether a peer refused a stream because this node was removed. */
export function saysDeparted(error: Error): boolean {
  return error instanceof MeridianError && error.hint === departedHint;
}

/**
 * Finds the member that a new stream is for, from its first message. A refused peer is reported
 * to the member that it named, or else to all. `attested` is the identity in the sender's
 * certificate, if it has one.
 * @throws {ForeignPeerError} if the sender is not a peer.
 */
export function memberFor(
  hello: IPeerHello | undefined,
  members: ReadonlyMap<string, PeerMember>,
  attested?: Identity,
): PeerMember {
  const member = members.get(hello?.cluster ?? "");
  const reason = mismatchOf(hello, member?.identity) ?? forgedReason(hello, attested, member) ?? "";
  if (reason === "" && member !== undefined) return asKnown(member, hello);
  for (const known of member === undefined ? members.values() : [member])
    known.onForeignPeer?.(reason);
  const former = member !== undefined && isFormer(hello, member.identity);
  throw new ForeignPeerError(reason, former ? supersededHint : "");
}

/**
 * Returns the member, unless the sender knows an earlier member of the same name, with other data.
 */
function asKnown(member: PeerMember, hello: IPeerHello | undefined): PeerMember {
  const { from = "", birth = "" } = hello ?? {};
  if (birth === "" || member.birth === undefined || birth === member.birth) return member;
  member.onOtherBirth?.(from);
  const { node } = member.identity;
  throw new ForeignPeerError(`"${node}" is not the node that "${from}" knows by this name`);
}

/** Whether a hello comes from a peer of an earlier incarnation. */
export function isFormer(hello: IPeerHello | undefined, own: PeerIdentity): boolean {
  if (hello === undefined || hello.incarnation >= own.incarnation) return false;
  return mismatchOf({ ...hello, incarnation: own.incarnation }, own) === undefined;
}

/**
 * Describes a forged hello, or returns undefined. Hello and certificate must name the same node, in
 * the region where the group knows it.
 */
function forgedReason(
  hello: IPeerHello | undefined,
  attested: Identity | undefined,
  member: PeerMember | undefined,
): string | undefined {
  if (attested === undefined) return undefined;
  const { from = "" } = hello ?? {};
  const uri = identityUri(attested);
  if (attested.name !== from && !isSuccessor(from, attested.name)) {
    return `"${from}" has the certificate of ${uri}`;
  }
  const region = member?.regionOf?.(from) ?? attested.region;
  if (attested.region === region) return undefined;
  return `"${from}" is in ${region}, and its certificate of another region: ${uri}`;
}

/**
 * Whether a member is a later one on the machine of another. A machine that lost its data comes
 * back as `a.2`, with the certificate of `a`.
 */
function isSuccessor(node: string, former: string): boolean {
  return node.startsWith(`${former}.`) && /^\d+$/.test(node.slice(former.length + 1));
}

/** The reason why a hello does not come from a peer, or undefined if it does. */
function mismatchOf(
  hello: IPeerHello | undefined,
  own: PeerIdentity | undefined,
): string | undefined {
  if (hello === undefined) return "the first frame has no hello";
  if (own === undefined) return `no member of cluster "${hello.cluster}" here`;
  if (hello.cluster !== own.cluster) return `cluster "${hello.cluster}", not "${own.cluster}"`;
  if (hello.incarnation !== own.incarnation) {
    return `incarnation ${hello.incarnation} of the cluster, not ${own.incarnation}`;
  }
  if (hello.to !== own.node) return `node "${hello.to}" is meant, this is "${own.node}"`;
  if (hello.from === "" || hello.from === own.node) return `"${hello.from}" is no other node`;
  return undefined;
}
