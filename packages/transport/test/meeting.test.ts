import { MeetOutcome } from "@meridian/wire";
import { afterEach, describe, expect, test } from "vitest";
import type { PeerHandler, PeerIdentity, PeerMember, Refusal } from "../src/index.ts";
import { networks } from "./networks.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

function track<T extends { close(): unknown }>(item: T): T {
  closing.push(() => item.close());
  return item;
}

const a: PeerIdentity = { cluster: "c", incarnation: 1, node: "a" };
const b: PeerIdentity = { ...a, node: "b" };

const deaf: PeerHandler = {
  onFrame: () => undefined,
  onPeerDown: () => undefined,
  onSnapshot: () => Promise.resolve({ installed: false, reason: "deaf" }),
};

describe.each(networks)("an introduction over $name", (network) => {
  test("tells the peer the member's name and birth, and returns the answer", async () => {
    const met: string[] = [];
    const member: PeerMember = {
      identity: a,
      handler: deaf,
      meet(from, birth) {
        met.push(`${from} ${birth}`);
        return { outcome: MeetOutcome.OTHER_BIRTH };
      },
    };
    const { address } = track(await network.serve({ peers: new Map([["c", member]]) }));
    const peers = track(network.peers({ identity: b, resolve: () => address }));
    expect(await peers.meet("a", "born")).toMatchObject({ outcome: MeetOutcome.OTHER_BIRTH });
    expect(met).toEqual(["b born"]);
  });

  test.each<[string, PeerIdentity, string]>([
    ["another cluster", { ...b, cluster: "x" }, 'this node is not a member of cluster "x"'],
    ["another incarnation", { ...b, incarnation: 2 }, "incarnation 2"],
    ["its own name", a, "empty or the same as this node's"],
  ])("of a stranger is refused and counted: %s", async (_, identity, reason) => {
    const strangers: string[] = [];
    const member: PeerMember = {
      identity: a,
      handler: deaf,
      onForeignPeer: (why) => strangers.push(why),
      meet: () => ({ outcome: MeetOutcome.WELCOME }),
    };
    const { address } = track(await network.serve({ peers: new Map([["c", member]]) }));
    const peers = track(network.peers({ identity, resolve: () => address }));
    await expect(peers.meet("a", "born")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    expect(strangers).toHaveLength(1);
    expect(strangers[0]).toContain(reason);
  });

  test("to a member that has been replaced is refused, and is no news for operators", async () => {
    const strangers: string[] = [];
    const member: PeerMember = {
      identity: { ...a, node: "a.3" },
      handler: deaf,
      onForeignPeer: (why) => strangers.push(why),
      meet: () => ({ outcome: MeetOutcome.WELCOME }),
    };
    const onRefusal = ({ reason }: Refusal): void => void strangers.push(reason);
    const { address } = track(await network.serve({ peers: new Map([["c", member]]), onRefusal }));
    const peers = track(network.peers({ identity: b, resolve: () => address }));
    for (const former of ["a", "a.2"]) {
      await expect(peers.meet(former, "born")).rejects.toThrow(`"a.3" has replaced "${former}"`);
    }
    expect(strangers).toEqual([]);
  });

  test("fails if the peer cannot be reached", async () => {
    const server = await network.serve({});
    await server.close();
    for (const resolve of [() => server.address, () => undefined]) {
      const peers = track(network.peers({ identity: b, resolve }));
      await expect(peers.meet("a", "born")).rejects.toMatchObject({ code: "REGION_UNAVAILABLE" });
    }
  });
});
