import { type IMeetRequest, MeetOutcome, MeridianError, PeerService } from "@meridian/wire";
import type { Identity } from "../identity/identity.ts";
import type { PeerMember } from "../service.ts";
import { isFormer, memberFor, replaced } from "./foreign-peer.ts";
import { generationOf, hasReplaced } from "@meridian/wire/member-name";
import { unaryCall, type UnaryCall } from "../calls/unary-call.ts";

/** The unary methods of the Peer service. Foreign peers are refused, as on streams. */
export function peerCalls(members: ReadonlyMap<string, PeerMember>): readonly UnaryCall[] {
  return [
    unaryCall(PeerService.meet, async (request, { identity }) => {
      const { hello } = request;
      const to = members.get(hello?.cluster ?? "")?.identity.node ?? "";
      if (hello === undefined || !hasReplaced(to, hello.to))
        return meet(request, members, identity);
      // Settings go on naming `a` after `a.2` has replaced it.
      const answer = await meet(
        { ...request, hello: { ...hello, to, birth: "" } },
        members,
        identity,
      );
      // The births that `a` knew are lost, so `a.2` vouches only for names that the cluster chose.
      if (answer.outcome !== MeetOutcome.WELCOME || generationOf(hello.from) > 1) return answer;
      throw replaced(to, hello.to);
    }),
    unaryCall(PeerService.refound, (request, { identity }) => {
      const member = memberFor(request.hello, members, identity);
      if (member.refound === undefined) {
        throw new MeridianError("UNSUPPORTED", "this member cannot change its incarnation");
      }
      return member.refound(request.hello?.from ?? "", request);
    }),
  ];
}

function meet(
  { hello, birth }: IMeetRequest,
  members: ReadonlyMap<string, PeerMember>,
  identity: Identity | undefined,
) {
  const known = members.get(hello?.cluster ?? "");
  if (known?.meetFormer !== undefined && isFormer(hello, known)) {
    known.onForeignPeer?.(`incarnation ${hello?.incarnation} was abandoned`);
    return known.meetFormer(hello?.from ?? "");
  }
  // The member itself answers a second birth, so that the sender learns of its loss.
  const member = memberFor(hello && { ...hello, fromBirth: "" }, members, identity);
  if (member.meet === undefined) {
    throw new MeridianError("UNSUPPORTED", "this member does not accept introductions");
  }
  return member.meet(hello?.from ?? "", birth);
}
