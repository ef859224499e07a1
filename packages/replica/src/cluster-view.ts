import { membersOf } from "@meridian/consensus";
import type { ClusterView, ServingNode } from "@meridian/serving";
import { hasCountedRevisions } from "./membership/abilities-note.ts";
import { countOnly } from "./peers/counted-peers.ts";
import type { Replica } from "./replica.ts";
import { learnersOf } from "./membership/current-topology.ts";

/** The parts of a group member that a view exposes. */
type ViewedMember = ServingNode &
  Pick<ClusterView, "ready" | "others" | "topology" | "platform"> & {
    readonly replica: Replica;
    readonly health: { readonly capacity: Pick<ClusterView, "memoryRoomBytes"> };
  };

/** Returns a read-only view of a group member for a client port. It gives no access to the log. */
export function viewOf(member: ViewedMember): ClusterView {
  const { place, replica } = member;
  return {
    place,
    others: member.others,
    leases: member.leases,
    syncs: replica.diskPace.timings,
    peers: () => countOnly(replica.counted, peersOf(replica)),
    peerFrameCount: () => replica.input.frameCount,
    hasCountedRevisions: () => hasCountedRevisions(replica.status().configuration),
    ageMs: (origin) => member.ageMs(origin),
    get tree() {
      return replica.tree;
    },
    get leader() {
      return member.leader;
    },
    get vouches() {
      return member.vouches;
    },
    get serving() {
      return member.serving;
    },
    get isReadable() {
      return member.takesPart && member.holdsState !== false;
    },
    get isWithheld() {
      return member.isWithheld === true;
    },
    get growthRefusal() {
      return member.growthRefusal;
    },
    get memoryRoomBytes() {
      return member.health.capacity.memoryRoomBytes;
    },
    get platform() {
      return member.platform;
    },
    get ready() {
      return member.ready;
    },
    get topology() {
      return member.topology;
    },
    get term() {
      return replica.soft.term;
    },
    get lastIndex() {
      return replica.lastIndex;
    },
    get isOvertaken() {
      return replica.isOvertaken;
    },
    get learners() {
      return learnersOf(replica.configuration);
    },
    get departed() {
      return replica.departed;
    },
    barrier: (...read) => member.barrier(...read),
    reach: (cursor) => member.reach(cursor),
    touch: (session) => member.touch(session),
    askSilence: (...question) => replica.askSilence(...question),
    transferLeadership: (to) => replica.transferLeadership(to) === "started",
    onTurnEnd: (onTurnEnd, until) => replica.listen({ onTurnEnd }, until),
  };
}

function peersOf({ configuration, node }: Replica): readonly string[] {
  return [...membersOf(configuration)].filter((member) => member !== node);
}
