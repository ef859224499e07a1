/** A versioned bucket keeps every byte that is written, and some limit the writes to one name. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { BackupWriter } from "../src/archive/writer.ts";
import { listBackups, sealedStore } from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

/** A writer that has ended its snapshot, and the name and size of each of its writes. */
async function afterSnapshot(renewMs?: number) {
  const writes: { readonly name: string; readonly bytes: number }[] = [];
  const write = (name: string, { byteLength: bytes }: Buffer): Promise<void> => {
    writes.push({ name: name.split("/")[1]!, bytes });
    return Promise.resolve();
  };
  const store = { ...sealedStore(new MemoryStore(), undefined), write };
  const writer = new BackupWriter(store, { path: "/", nowMs: () => 0, renewMs });
  await writer.add({ timeMs: 0, position: "", nodes: [{ path: "/a", data: "" }] });
  await writer.endSnapshot();
  return { writer, writes };
}

test("the end of a snapshot writes the manifest once", async () => {
  const { writes } = await afterSnapshot();
  const names = writes.map(({ name }) => name);
  expect(names).toEqual(["manifest.json", "000001.jsonl.gz", "manifest.json"]);
});

test("an hour of small changes is written in few bytes and few files", async () => {
  const { writer, writes } = await afterSnapshot(3_600_000);
  for (let index = 1; index <= 1_800; index += 1) {
    const data = createHash("shake256", { outputLength: 200 }).update(`${index}`).digest("base64");
    await writer.add({
      timeMs: 2_000 * index,
      position: `eu@${index}`,
      nodes: [{ path: "/a", data }],
    });
    await writer.flush();
  }
  expect(writes.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(25_000_000);
  expect(writer.manifest.segments.length).toBeLessThan(50);
});

test("changes that compress well begin a new file before it is too large to read", async () => {
  const store = new MemoryStore();
  const writer = new BackupWriter(store, { path: "/", nowMs: () => 5 });
  await writer.endSnapshot();
  const nodes = [{ path: "/a", data: "A".repeat(2 ** 21) }];
  for (let index = 1; index <= 20; index += 1)
    await writer.add({ timeMs: 5, position: `eu@${index}`, nodes });
  await writer.finish();
  const [manifest] = await listBackups(store);
  expect(manifest?.segments.map((it) => it.transactions)).toEqual([16, 4]);
});
