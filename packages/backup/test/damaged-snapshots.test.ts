import { expect, test } from "vitest";
import { BoltReader } from "../src/etcd/bolt-reader.ts";
import { contentIn } from "../src/etcd/snapshot-content.ts";

type Entries = Readonly<Record<string, string | Buffer>>;
const pageBytes = 1_024;
const rootPage = 2;

/** A leaf page, without padding. Keys and values are Latin-1. */
function leaf(id: number, entries: Entries): Buffer {
  const all = Object.entries(entries).map(([key, value]) => {
    return [key, value].map((it) => (typeof it === "string" ? Buffer.from(it, "latin1") : it));
  });
  const head = Buffer.alloc(16 + 16 * all.length);
  head.writeUInt32LE(id);
  head.writeUInt32LE(2 + (all.length << 16), 8);
  let at = head.length;
  for (const [place, [key = [], value = []]] of all.entries()) {
    const element = 16 + 16 * place;
    for (const [field, number] of [0, at - element, key.length, value.length].entries())
      head.writeUInt32LE(number, element + 4 * field);
    at += key.length + value.length;
  }
  return Buffer.concat([head, ...all.flat()]);
}

const inline = (entries: Entries = {}) => Buffer.concat([Buffer.alloc(16), leaf(0, entries)]);

function read(buckets: Entries, more: readonly Buffer[] = [], freelist = -1): unknown {
  const meta = Buffer.alloc(80);
  const fields = { 16: 0xed0cdaed, 20: 2, 24: pageBytes, 32: rootPage, 56: 3 + more.length };
  for (const [at, number] of Object.entries(fields)) meta.writeUInt32LE(number, Number(at));
  meta.writeBigInt64LE(BigInt(freelist), 48);
  const sum = meta
    .subarray(16, 72)
    .reduce(
      (it, byte) => BigInt.asUintN(64, (it ^ BigInt(byte)) * 0x100000001b3n),
      0xcbf29ce484222325n,
    );
  meta.writeBigUInt64LE(sum, 72);
  const names = ["auth", "authRoles", "authUsers", "key", "lease", "meta"];
  const root = leaf(rootPage, {
    ...Object.fromEntries(names.map((it) => [it, inline()])),
    ...buckets,
  });
  const pages = [meta, meta, root, ...more].map((page) => Buffer.concat([page], pageBytes));
  const file = Buffer.concat(pages);
  const part = (offset: number, length: number) => file.subarray(offset, offset + length);
  return contentIn(new BoltReader({ bytes: file.length, read: part }));
}

/** A branch page whose only child is the next page. */
function branch(id: number): Buffer {
  const page = Buffer.alloc(32);
  for (const [at, number] of [id, 0, 1 + (1 << 16), 0, 16, 0, id + 1].entries())
    page.writeUInt32LE(number, 4 * at);
  return page;
}

test.each([
  [{ key: inline({ short: "" }) }, "a number is cut short"],
  [{ lease: inline({ "12345678": "\xff" }) }, "a record of the type Lease is damaged"],
  [{ meta: inline({ meridianSource: "{" }) }, "its record of the original store is damaged"],
  [{ meta: inline({ meridianSource: "null" }) }, "its record of the original store is damaged"],
  [{ key: "x" }, 'the bucket "key" is cut short'],
  [{ key: Buffer.alloc(18) }, "a page is cut short"],
])("damage %# of a snapshot is described", (buckets, damage) => {
  expect(() => read(buckets)).toThrow(damage);
});

test("pages that lead nowhere are described", () => {
  expect(read({})).toMatchObject({ protocol: "etcd" });
  expect(() => read({}, [], -5)).toThrow("page -5 lies beyond its end");
  const list = leaf(3, {}).fill(0x7f, 10, 12);
  expect(() => read({}, [list], 3)).toThrow("the list of free pages is cut short");
  const chain = Array.from({ length: 10_000 }, (_, at) => branch(3 + at));
  const key = Buffer.alloc(16).fill(3, 0, 1);
  expect(() => read({ key }, chain)).toThrow("a bucket is over 64 pages deep");
});
