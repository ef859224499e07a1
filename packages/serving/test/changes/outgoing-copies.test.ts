import { Tree } from "@meridian/tree";
import { OpenChanges } from "@meridian/wire";
import { expect, test } from "vitest";
import { OutgoingCopies, type OutgoingCopy } from "../../src/changes/outgoing-copies.ts";
import { RangeSender } from "../../src/changes/range-sender.ts";
import { StreamAccess } from "../../src/changes/stream-access.ts";
import type { ServingNode } from "../../src/serving-node.ts";
import { mirrorsOf } from "../../src/status.ts";
import { NodeClock, VirtualClock } from "../harness/index.ts";

const sender = { cut: (): void => undefined };

function treeOf(cluster: string): Tree {
  const tree = new Tree({ limits: { historyTransactionsMax: 1 } });
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "regional", home: "eu" }]));
  apply(tree, { kind: "bootstrap", cluster, regions: ["eu", "us"], zones });
  return tree;
}

function apply(tree: Tree, operation: Parameters<Tree["apply"]>[2]["operation"]): void {
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
  tree.apply(tree.appliedIndex + 1, 1, command);
}

function started() {
  const [tree, clock] = [treeOf("eu"), new VirtualClock()];
  const place = { node: "eu-1", region: "eu", tier: "regional", cluster: "eu" };
  const copies = new OutgoingCopies(
    { tree, place, incarnation: 1 } as ServingNode,
    new NodeClock(clock, 0),
  );
  const asking = (consumer: string, copy = "") => {
    const wanted = { consumer, copy, ownOnly: true, unpacks: true, resumesCopies: true };
    const open = OpenChanges.decode(OpenChanges.encode(wanted));
    return [sender, open, new StreamAccess({}, open)] as const;
  };
  const create = (count: number, bytes: number): void => {
    for (let made = 0; made < count; made += 1) {
      const [path, data] = [`/n${tree.appliedIndex}`, new Uint8Array(bytes)];
      apply(tree, { kind: "create", path, data, mode: "persistent", ttlMs: 0, parents: false });
    }
  };
  return { tree, clock, copies, asking, create };
}

function read(copy: OutgoingCopy, count: number): unknown[] {
  return Array.from({ length: count }, () => copy.next((content) => content));
}

test("a kept copy sends its latest 12 MiB again, and nothing older", () => {
  const { copies, asking, create } = started();
  create(20, 1_000_000);
  const copy = copies.begin(...asking("us"));
  const parts = read(copy, 18);
  copies.leave(copy, false);
  expect(copies.find(...asking("us", copy.id))).toBe(copy);
  expect([5, 19, 6].map((count) => copy.rewind(count))).toEqual([false, false, true]);
  expect(read(copy, 12).map((part) => parts.indexOf(part) - 6)).toEqual([...Array(12).keys()]);
});

test("a node keeps eight copies, and gives up an idle one for a new one", () => {
  const { copies, asking } = started();
  const all = Array.from({ length: 9 }, (_, at) => copies.begin(...asking(`edge ${at}`)));
  expect(all.map(({ id }) => id === "").indexOf(true)).toBe(8);
  copies.leave(all[3]!, false);
  expect(copies.begin(...asking("us")).id).not.toBe("");
  expect(copies.find(...asking("edge 3", all[3]!.id))).toBeUndefined();
});

test("a copy and its history are kept for five minutes without a stream", async () => {
  const { tree, clock, copies, asking, create } = started();
  const copy = copies.begin(...asking("us"));
  copies.leave(copy, false);
  create(5, 1);
  const reaches: boolean[] = [];
  for (const forMs of [299_000, 2_000]) {
    await clock.run(forMs);
    copies.sweep(false);
    reaches.push(tree.reaches(copy.index));
  }
  expect(reaches).toEqual([true, false]);
  expect(copies.find(...asking("us", copy.id))).toBeUndefined();
});

test("a node's status shows a copy from its first part to its last", () => {
  const { tree: eu, create } = started();
  create(2, 1);
  const us = treeOf("us");
  const common = { origin: "eu", incarnation: 1, index: eu.appliedIndex, heldBytesMax: 1 << 20 };
  const shown = [...eu.seed({ ownOnly: true, prefixes: [] }, 1 << 20)].map((range, at) => {
    apply(us, { kind: "seed-remote", ...common, ...range, part: at + 1 });
    const [mirror] = mirrorsOf({ ageMs: () => Infinity }, us);
    return [mirror?.origin, mirror?.copying, (mirror?.copiedNodes ?? 0) > 2];
  });
  expect(shown).toEqual([
    ["eu", true, false],
    ["eu", true, true],
    ["eu", undefined, false],
  ]);
});

test("a range waits while a copy has torn it", () => {
  const { tree, create } = started();
  create(2, 1);
  const [us, ranges] = [treeOf("us"), new RangeSender("eu")];
  ranges.ask([{ prefix: "/", epoch: 0, afterPath: "", parts: 1 }]);
  const common = { kind: "seed-remote", origin: "eu", incarnation: 1, index: 3 } as const;
  const isDue = [...tree.seed({ ownOnly: true, prefixes: [] }, 1)].map((range, at) => {
    apply(us, { ...common, ...range, part: at + 1 });
    return ranges.due(us) !== undefined;
  });
  expect(isDue.slice(-2)).toEqual([false, true]);
});
