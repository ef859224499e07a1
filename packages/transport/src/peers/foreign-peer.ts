import { MeridianError, type IPeerHello } from "@meridian/wire";
import { type Identity, identityUri } from "../identity/identity.ts";
import type { PeerIdentity, PeerMember } from "../service.ts";
import { baseName, hasReplaced } from "@meridian/wire/member-name";

/** Thrown when a stream is rejected because its sender is not a peer. */
export class ForeignPeerError extends MeridianError {
  constructor(reason: string, hint: string = "") {
    super("PERMISSION_DENIED", `rejected an unknown peer: ${reason}`, { hint });
  }
}

/** The error hint for rejecting a removed node. */
const departedHint = "departed";

/** The error that rejects a node that was removed from the group. */
export function departed(node: string): ForeignPeerError {
  return new ForeignPeerError(`"${node}" was removed from the cluster`, departedHint);
}

/** The error hint for rejecting a node from an abandoned incarnation of the cluster. */
const supersededHint = "superseded";

/** The error hint for rejecting a call to the member that this node has replaced at its address. */
const replacedHint = "replaced";

/** The error that rejects a call to `former`, which `node` has replaced. */
export function replaced(node: string, former: string): ForeignPeerError {
  return new ForeignPeerError(`"${node}" has replaced "${former}"`, replacedHint);
}

/** Whether a peer refused a stream because the cluster has a later incarnation. */
export function saysSuperseded(error: Error): boolean {
  return error instanceof MeridianError && error.hint === supersededHint;
}

/** Whether a peer refused a stream because this node was removed. */
export function saysDeparted(error: Error): boolean {
  return error instanceof MeridianError && error.hint === departedHint;
}

/**
 * Finds the target member of a new stream from its first message. A rejected peer is reported to
 * the member that it addressed, or else to all members. `attested` is the identity in the sender's
 * certificate, if it has one.
 * @throws {ForeignPeerError} if the sender is not a peer.
 */
export function memberFor(
  hello: IPeerHello | undefined,
  members: ReadonlyMap<string, PeerMember>,
  attested?: Identity,
): PeerMember {
  const member = members.get(hello?.cluster ?? "");
  const fault = mismatchOf(hello, member?.identity) ?? forgedReason(hello, attested, member);
  if (hello === undefined || member === undefined) {
    for (const known of members.values()) known.onForeignPeer?.(fault ?? "");
    throw new ForeignPeerError(fault ?? "");
  }
  const reborn = fault === undefined ? otherBirth(hello, member) : undefined;
  const reason = otherPlatform(hello, member) ?? fault ?? reborn;
  if (reason === undefined) return member;
  throw refusalBy(member, hello, reason, attested);
}

function refusalBy(
  member: PeerMember,
  hello: IPeerHello,
  reason: string,
  attested: Identity | undefined,
): ForeignPeerError {
  if (isForReplaced(hello, member, attested)) return new ForeignPeerError(reason, replacedHint);
  member.onForeignPeer?.(reason);
  if (!isFormer(hello, member)) return new ForeignPeerError(reason);
  // A forced recovery has excluded this node. It must not form a quorum with the other lost
  // members.
  if (member.hasLeft?.(hello.from) === true) return departed(hello.from);
  return new ForeignPeerError(reason, supersededHint);
}

/**
 * Whether a legitimate peer is calling the member that this one has replaced. This is expected:
 * after `a.2` replaces `a`, the leader still calls `a` at the same address to announce its removal.
 * A node that has just lost its data starts as `a`, whichever generation it was.
 */
function isForReplaced(hello: IPeerHello, member: PeerMember, attested?: Identity): boolean {
  const own = member.identity;
  if (baseName(hello.to) !== baseName(own.node)) return false;
  if (!hasReplaced(own.node, hello.to) && member.isNew?.() !== true) return false;
  const fault = mismatchOf({ ...hello, to: own.node }, own) ?? otherPlatform(hello, member);
  return (fault ?? forgedReason(hello, attested, member)) === undefined;
}

/**
 * Detects whether either side knew an earlier member with the other's name. The member is notified
 * if it is the side that has lost its data.
 */
function otherBirth(hello: IPeerHello, member: PeerMember): string | undefined {
  const { birth, fromBirth, from, to } = hello;
  const differs = (told: string, known = told): boolean => told !== "" && told !== known;
  if (differs(birth, member.birth)) {
    member.onOtherBirth?.(hello);
    return `"${to}" is not the node that "${from}" knows by this name`;
  }
  if (!differs(fromBirth, member.handler.birthOf?.(from))) return undefined;
  return `"${from}" is not the node that "${to}" knows by this name`;
}

/**
 * Returns a message if the sender belongs to another platform, provided that both sides know their
 * platform.
 */
function otherPlatform(hello: IPeerHello, member: PeerMember): string | undefined {
  const { platform: theirs, from } = hello;
  const own = theirs === "" ? "" : (member.handler.platform?.() ?? "");
  if (own === "" || own === theirs) return undefined;
  return `"${from}" belongs to platform ${theirs}, but this node belongs to ${own}`;
}

/** Whether a hello comes from a peer of an earlier incarnation. */
export function isFormer(hello: IPeerHello | undefined, member: PeerMember): boolean {
  const own = member.identity;
  if (hello === undefined || hello.incarnation >= own.incarnation) return false;
  if (otherPlatform(hello, member) !== undefined) return false;
  return mismatchOf({ ...hello, incarnation: own.incarnation }, own) === undefined;
}

/**
 * Returns the reason if a hello is forged, or else undefined. The hello and the certificate must
 * name the same node, in the region that the group has on record for it.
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
    return `"${from}" presented the certificate of ${uri}`;
  }
  const region = member?.regionOf?.(from) ?? attested.region;
  if (attested.region === region) return undefined;
  return `"${from}" is in ${region}, but its certificate is for another region: ${uri}`;
}

/**
 * Whether a member replaces another on the same machine. A machine that lost its data rejoins as
 * `a.2`, with the certificate of `a`.
 */
function isSuccessor(node: string, former: string): boolean {
  return node.startsWith(`${former}.`) && /^\d+$/.test(node.slice(former.length + 1));
}

/** The reason why a hello's sender is not a peer, or undefined if it is one. */
function mismatchOf(
  hello: IPeerHello | undefined,
  own: PeerIdentity | undefined,
): string | undefined {
  if (hello === undefined) return "the first frame has no hello";
  if (own === undefined) return `this node is not a member of cluster "${hello.cluster}"`;
  if (hello.cluster !== own.cluster) return `cluster "${hello.cluster}", not "${own.cluster}"`;
  if (hello.incarnation !== own.incarnation) {
    return `the peer is in incarnation ${hello.incarnation} of the cluster, not ${own.incarnation}`;
  }
  if (hello.to !== own.node)
    return `the peer expected node "${hello.to}", but ` + `this is "${own.node}"`;
  if (hello.from === "" || hello.from === own.node)
    return `the peer's name "${hello.from}" is empty or ` + "the same as this node's";
  return undefined;
}
