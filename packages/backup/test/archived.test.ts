/** A lifecycle rule has archived some files: they are listed, but cannot be read. */
import { expect, test } from "vitest";
import { BackupWriter } from "../src/archive/writer.ts";
import {
  ArchivedError,
  chooseBackup,
  momentsOf,
  planPrune,
  readBackups,
  sealedStore,
  storedBackups,
  verifyBackup,
} from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

const hourMs = 3_600_000;

/** Backups of the hours `[from, until]`, named by their start. Matching files are archived. */
async function location(archived: RegExp, ...hours: readonly (readonly [number, number])[]) {
  const files = new MemoryStore();
  const endsMs = new Map<string, number>();
  for (const [from, until] of hours) {
    let nowMs = from * hourMs;
    const writer = new BackupWriter(files, { path: "/", region: "eu", nowMs: () => nowMs });
    await writer.lack([]);
    await writer.add({ timeMs: nowMs, position: "", nodes: [{ path: "/a", data: "" }] });
    await writer.endSnapshot();
    nowMs = until * hourMs;
    await writer.add({ timeMs: nowMs, position: `eu@${until}`, nodes: [{ path: "/a", data: "" }] });
    await writer.finish();
    endsMs.set(writer.manifest.id, nowMs);
  }
  const read = (name: string): Promise<Buffer | undefined> => {
    if (!archived.test(name)) return files.read(name);
    return Promise.reject(new ArchivedError(name, endsMs.get(name.split("/")[0]!)!));
  };
  const store = { ...sealedStore(files, undefined), read };
  const chosen = async (hour: number) => {
    const choice = await chooseBackup(await readBackups([store]), { path: "/a" }, hour * hourMs);
    return choice && choice.manifest.startedMs / hourMs;
  };
  return { store, chosen };
}

test("the moments of an archived backup are a gap, and are refused", async () => {
  const { store, chosen } = await location(/T03-/, [1, 2], [3, 4], [5, 6]);
  expect([await chosen(Infinity), await chosen(5.5), await chosen(2.5)]).toEqual([5, 5, 1]);
  for (const hour of [3.5, 4.5])
    await expect(chosen(hour)).rejects.toThrow(/T03-00-00-000Z is archived/);
  const backups = await readBackups([store]);
  expect(momentsOf(backups, { path: "/a" }).gaps).toMatchObject([{ cause: "archived" }]);
  await expect(verifyBackup(store, backups[1]!.manifest)).rejects.toThrow("is archived");
});

test.for([
  ["is the only one", []],
  ["has outlasted a later one", [[2, 3]]],
] as const)("the latest state is refused if an archived backup %s", async ([, others]) => {
  const { chosen } = await location(/T01-/, [1, 4], ...others);
  await expect(chosen(Infinity)).rejects.toThrow("is archived");
});

test.for([
  ["counts a backup whose data is archived", /T0[13]-.*gz$/, 2],
  ["keeps a backup whose manifest is archived", /T03-/, 1],
] as const)("a prune %s", async ([, archived, keep]) => {
  const { store } = await location(archived, [1, 2], [3, 4], [5, 6]);
  const plan = await planPrune(store, await storedBackups(store), { keep, nowMs: 9 * hourMs });
  expect(plan).toMatchObject({ going: [{ startedMs: hourMs }], damages: [] });
});
