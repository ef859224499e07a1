import { expect, test } from "vitest";
import { DataSlabs } from "../src/nodes/data-slabs.ts";
import { FreshData } from "../src/nodes/fresh-data.ts";
import { Znode } from "../src/nodes/znode.ts";

const root = new Znode("/", 1, 1);

/** A node with data that keeps a frame of 64 KiB in memory. */
function arrived(name: string, bytes: number): Znode {
  const node = new Znode(`/${name}`, 1, 1);
  node.parent = root;
  node.data = new Uint8Array(new ArrayBuffer(64 * 1024), 7, bytes).fill(1);
  return node;
}

const slabs = new DataSlabs();

test("data that stays moves out of its frame after enough other data has come", () => {
  const fresh = new FreshData({ settleData: (node) => slabs.settle(node) });
  const nodes = Array.from({ length: 3_000 }, (_, at) => arrived(`${at}`, 100));
  for (const node of nodes) fresh.add(node, node.data);
  const settled = nodes.filter(({ slab }) => slab !== undefined);
  expect(settled).toEqual(nodes.slice(0, 3_000 - 1_024));
  const isWhole = ({ data }: Znode): boolean =>
    data.length === 100 && data.every((byte) => byte === 1);
  expect(settled.every(isWhole)).toBe(true);
  const large = Array.from({ length: 5 }, (_, at) => arrived(`large-${at}`, 60_000));
  for (let turn = 0; turn < 20; turn += 1) for (const node of large) fresh.add(node, node.data);
  expect(nodes.every(({ slab }) => slab !== undefined)).toBe(true);
});

test("data that is overwritten, or whose node is deleted, is not copied", () => {
  const fresh = new FreshData({ settleData: (node) => slabs.settle(node) });
  const [overwritten, gone] = [arrived("overwritten", 100), arrived("gone", 100)];
  for (const node of [overwritten, gone]) fresh.add(node, node.data);
  overwritten.data = new Uint8Array(9);
  gone.parent = undefined;
  for (let at = 0; at < 1_024; at += 1) fresh.add(arrived(`${at}`, 10), new Uint8Array(10));
  expect([overwritten.slab, gone.slab]).toEqual([undefined, undefined]);
});
