/** A write that the store has given up may arrive at any later time. */
import { expect, test } from "vitest";
import { BackupWriter } from "../src/archive/writer.ts";
import {
  type BackupStore,
  deleteBackup,
  listBackups,
  newKey,
  parseKey,
  sealedStore,
  stateAt,
} from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

const changes = 4;

/** A location that holds back the writes with these numbers. It then repeats them, or fails. */
function delaying(numbers: readonly number[], isRepeated: boolean) {
  const files = new MemoryStore();
  const held: (readonly [string, Buffer])[] = [];
  let writes = 0;
  const write: BackupStore["write"] = async (name, content, onAbandoned) => {
    writes += 1;
    if (numbers.includes(writes)) {
      held.push([name, content]);
      onAbandoned?.();
      if (!isRepeated) throw new Error("no response");
    }
    await files.write(name, content);
  };
  const plain = {
    ...sealedStore(files, undefined),
    read: (name: string) => files.read(name),
    write,
  };
  const store = sealedStore(plain, parseKey(newKey()));
  const deliver = () => Promise.all(held.map((it) => files.write(...it)));
  return { store, files, held, deliver };
}

/** Writes a backup with a flush after each change. It goes on after a flush has failed. */
async function record(store: BackupStore) {
  const writer = new BackupWriter(store, { path: "/", nowMs: () => 0 });
  await writer.add({ timeMs: 0, position: "", nodes: [{ path: "/0", data: "" }] });
  await writer.endSnapshot().catch(() => writer.endSnapshot().catch(() => writer.endSnapshot()));
  for (let index = 1; index <= changes; index += 1) {
    const nodes = [{ path: `/${index}`, data: "" }];
    await writer.add({ timeMs: index, position: `eu@${index}`, nodes });
    await Promise.allSettled([writer.flush()]);
  }
  await writer.finish().catch(() => writer.finish().catch(() => writer.finish()));
  return writer.manifest;
}

test.for([true, false])("no two late writes harm a backup; repeated: %s", async (isRepeated) => {
  for (let first = 1; first <= 2 * changes + 4; first += 1) {
    for (let second = first; second <= 3 * changes + 6; second += 1) {
      const { store, held, deliver } = delaying([first, second], isRepeated);
      const manifest = await record(store);
      await deliver();
      expect(held).not.toEqual([]);
      const { nodes, damages } = await stateAt(store, manifest, Infinity);
      expect([await listBackups(store), nodes.size, damages], `late: ${first}, ${second}`).toEqual([
        [manifest],
        changes + 1,
        [],
      ]);
    }
  }
});

test("manifest.json stays current beside its copy, and a deletion removes both", async () => {
  const { store, files } = delaying([1], true);
  const manifest = await record(store);
  const [own, copy] = [`${manifest.id}/manifest.json`, `${manifest.id}/manifest.1.json`];
  expect(await store.read(own)).toEqual(await store.read(copy));
  await deleteBackup(store, manifest);
  expect(await files.list()).toEqual([]);
});

test("a copy does not bring back a backup that is marked as deleted", async () => {
  const { store } = delaying([1], true);
  const manifest = await record(store);
  const mark = JSON.stringify({ ...manifest, isDeleted: true });
  await store.write(`${manifest.id}/manifest.json`, Buffer.from(mark));
  expect(await listBackups(store)).toEqual([]);
});
