import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { type Manifest, openStore } from "@meridian/backup";
import { silentLog } from "@meridian/serving";
import { expect, onTestFinished, test } from "vitest";

import { type NodeConfig, singleNode } from "../src/config.ts";
import { readRestoration } from "../src/data/restored-data.ts";

/** Reads a backup for the region `local`. Returns its incarnation and the warnings. */
async function restore(
  settings: Partial<NodeConfig>,
  facts: Partial<Manifest>,
  { file, record, ...flags }: { file?: Buffer; record?: string; incarnation?: number } = {},
) {
  const data = mkdtempSync(join(tmpdir(), "meridian-restored-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const store = await openStore(data);
  const id = "1970-01-01T00-00-00-000Z";
  const empty = { path: "/", startedMs: 0, untilMs: 0, isWhole: true, segments: [], lacks: [] };
  const manifest: Manifest = { format: 1, id, ...empty, ...facts };
  await store.write(`${id}/manifest.json`, Buffer.from(JSON.stringify(manifest)));
  if (file) await store.write(`${id}/${manifest.segments[0]?.name}`, file);
  if (record) await store.write(record, Buffer.alloc(0));
  let warned = "";
  const log = { ...silentLog, warn: (_: object, text: string) => void (warned += text) };
  const latest = { moment: Infinity, asked: Infinity, incarnation: undefined, without: [] };
  const source = { store, manifest, ...latest, signal: new AbortController().signal, ...flags };
  const config = { ...singleNode({ data }), doors: {}, ...settings };
  const { incarnation } = await readRestoration(config, source, log);
  return { incarnation, warned };
}

test("a restore passes the tokens of every known cluster, and warns of others", async () => {
  const found = await restore({ regions: { far: [] } }, { incarnations: { local: 1, far: 3 } });
  expect(found).toEqual({ incarnation: 4, warned: expect.stringContaining("tokens may fall") });
  expect(await restore({}, {})).toEqual({ incarnation: 2, warned: "" });
});

test("the flags of a restore start a cluster only once", async () => {
  const record = "restores/local/2.local-1.begun";
  for (const forgotten of [{ record }, { record, incarnation: 2 }])
    await expect(restore({}, {}, forgotten)).rejects.toThrow(/only once.*--incarnation 3$/);
  // A location that could not take the record has the backups of the restored cluster.
  await expect(restore({}, { incarnations: { local: 2 } }, { incarnation: 2 })).rejects.toThrow(
    "only once",
  );
  expect(await restore({}, {}, { record, incarnation: 3 })).toMatchObject({ incarnation: 3 });
});

test("a restore warns of the revisions that it cannot keep", async () => {
  const [doors, jumps] = [{ ports: "2379-2380" }, { local: [] }];
  expect((await restore({ doors }, {})).warned).toContain("no offset");
  expect((await restore({ doors }, { jumps })).warned).toBe("");
  expect((await restore({ doors, regions: { far: [] } }, { jumps })).warned).toContain(
    "another home",
  );
});

test("a backup without versions is refused with the command that reads it", async () => {
  const file = gzipSync(
    JSON.stringify({ timeMs: 0, position: "", nodes: [{ path: "/a", data: "" }] }),
  );
  const sha256 = createHash("sha256").update(file).digest("hex");
  const times = { transactions: 1, fromMs: 0, toMs: 0 };
  const segments = [{ name: "000001.jsonl.gz", kind: "snapshot", sha256, ...times }] as const;
  await expect(restore({}, { segments }, { file })).rejects.toThrow(
    "use `meridian backup restore`",
  );
});
