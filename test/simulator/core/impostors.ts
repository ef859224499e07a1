/** Faults in which a node is not the one that its name claims. */
import type { World } from "./world.ts";

/**
 * Restores a follower from an old machine snapshot. Only the leader that counted its entries can
 * detect this, so the follower is cut off from all other members. If that leader does not reject it
 * in time, it is removed.
 */
export function oldCopy(world: World): void {
  const { group, damages, links } = world;
  const victim = world.pick(world.namesOf("up"));
  const putBack = victim === undefined ? undefined : group.disk(victim)?.copy();
  if (victim === undefined || putBack === undefined) return;
  if (!group.member(victim).isAdmitted || !damages.isSound(victim) || world.rot.has(victim)) return;
  world.later(200 + world.below(1_000), () => {
    const { leader } = group;
    if (world.isHealing || leader === undefined || world.stateOf(victim) !== "up") return;
    const { node } = leader.place;
    const isFollower = group.member(victim).replica.soft.term === leader.replica.soft.term;
    if (node === victim || !isFollower || !damages.putBack(victim, putBack)) return;
    world.count("old copy");
    const reason = `old copy at ${world.nowMs}`;
    const others = world.names.filter((name) => name !== victim && name !== node);
    links.part(reason, [victim], [...others, ...world.clients]);
    world.later(2_000, () => {
      if (world.stateOf(victim) !== "gone") world.bury(victim);
      links.mend(reason);
    });
  });
}

/** A node from an earlier cluster with the same names claims leadership. All must ignore it. */
export function foreignNode(world: World): void {
  const victim = world.victim();
  const name = world.pick(world.names.filter((each) => each !== victim));
  if (victim === undefined || name === undefined) return;
  const member = world.group.member(victim);
  // A newly admitted member cannot tell a forgotten node from a more up-to-date one.
  if (!member.isAdmitted || !world.restarted.has(victim)) return;
  world.count("foreign node");
  const peers = world.scene.network.createPeerTransport({
    address: `forgotten-${name}`,
    identity: { cluster: member.place.cluster, incarnation: member.incarnation, node: name },
    resolve: (node) => world.addressOf(node),
    birthOf: (peer) => `${peer} of an earlier cluster`,
    onPeerDown: () => undefined,
  });
  const claim = { from: name, to: victim, term: 2 ** 20, commit: 2 ** 20, context: 0 };
  const rest = { forwards: [], forwardAnswers: [], liveness: undefined, livenessAnswer: undefined };
  peers.send(victim, { messages: [{ type: "heartbeat", ...claim }], ...rest });
  world.later(50, () => peers.close());
}
