import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { digestOf } from "../src/archive/format.ts";
import { BackupWriter } from "../src/archive/writer.ts";
import { exactOf, readBackups, stateAt, verifyBackup } from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

const transaction = { timeMs: 5, position: "", nodes: [{ path: "/a", data: "YQ==" }] };

async function written() {
  const store = new MemoryStore();
  const writer = new BackupWriter(store, { path: "/", nowMs: () => 5 });
  await writer.add(transaction);
  await writer.endSnapshot();
  return { store, manifest: writer.manifest };
}

test.each([
  ['"zones"', '"zonds"'],
  ['"path":"/"', '"path":7'],
  ['"resyncs":[]', '"resyncs":[null]'],
  ['"resyncs":[]', '"resyncs":[],"platform":7'],
  ['"isWhole":', '"endedBy":{},"isWhole":'],
  ['"startedMs":5', '"startedMs":1e300'],
  ['"000001.jsonl.gz"', '"../../other"'],
  ['"id":"', '"id":"../'],
])("a manifest with %s changed to %s is rebuilt", async (sound, damaged) => {
  const { store, manifest } = await written();
  const file = `${manifest.id}/manifest.json`;
  await store.write(file, Buffer.from(String(await store.read(file)).replace(sound, damaged)));
  const [backup] = await readBackups([store]);
  expect(backup?.manifest).toMatchObject({ id: manifest.id, lost: "damaged" });
});

test.each([
  ["no gzip", Buffer.from("text")],
  ["no JSON", gzipSync("{\n")],
  ["no transaction", gzipSync("null\n")],
  ["a znode without a path", gzipSync('{"timeMs":5,"position":"","nodes":[{}]}\n')],
])("a segment with %s is damaged, even if its digest matches", async (_, bad) => {
  const { store, manifest } = await written();
  const file = `${manifest.id}/000001.jsonl.gz`;
  const content = Buffer.concat([(await store.read(file)) as Buffer, bad]);
  await store.write(file, content);
  const described = { sha256: digestOf(content), bytes: content.length };
  const forged = {
    ...manifest,
    segments: manifest.segments.map((it) => ({ ...it, ...described })),
  };
  expect(await verifyBackup(store, forged)).toEqual([{ file, reason: "damaged" }]);
  expect([...(await stateAt(store, forged, Infinity)).nodes.keys()]).toEqual(["/a"]);
});

test("a record whose versions cannot be decoded is named", () => {
  expect(() => exactOf({ path: "/a", exact: "/w==" })).toThrow("record of /a is damaged");
});
