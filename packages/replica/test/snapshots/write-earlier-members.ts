/**
 * Writes `earlier-members.json.gz` with the code of release 0.6.0, the last that writes the earlier
 * forms. Usage: `node write-earlier-members.ts BUILT_CHECKOUT`.
 */
import { mkdtempDisposable, readdir, readFile, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import {
  type DiskImage,
  identity,
  type ImageName,
  imagesFile,
  key,
  laterEntries,
  puts,
  root,
  snapshotIndex,
} from "./earlier-members.ts";

const packages = resolve(process.argv[2] ?? "", "packages");
const { Cipher, openLevelStorage } = await import(`${packages}/storage/dist/index.js`);
const { silentLog: log, systemClock: clock } = await import(`${packages}/serving/dist/index.js`);
const { storeMark } = await import(`${packages}/tree/dist/index.js`);
const { Cluster } = await import(`${packages}/tree/test/support/cluster.ts`);
const { configurationCodec: codec } = await import(`${packages}/replica/dist/index.js`);
const { withAbilities } = await import(`${packages}/replica/dist/membership/abilities-note.js`);
const { SnapshotTaker } = await import(`${packages}/replica/dist/snapshots/snapshot-taker.js`);
const { Level } = createRequire(`${packages}/storage/`)("level");

const images: Partial<Record<ImageName, DiskImage>> = {};
for (const name of ["plain", "encrypted", "finalized"] as const) {
  await using directory = await mkdtempDisposable(join(tmpdir(), "meridian-member-"));
  await writeMember(directory.path, name);
  images[name] = await imageOf(directory.path);
}
await writeFile(imagesFile, gzipSync(JSON.stringify(images)));

async function writeMember(directory: string, name: ImageName): Promise<void> {
  const cipher = name === "encrypted" ? new Cipher([key]) : undefined;
  const options = { directory, identity, codec, cipher, create: true, reserveBytes: 0 };
  const storage = await openLevelStorage(options);
  storage.values.parks = name !== "finalized";
  const cluster = new Cluster(identity.cluster, { values: storage.values });
  for (const [child, data] of [[storeMark, ""], ...puts]) {
    const put = { kind: "put", path: `${root}/${child}`, data: Buffer.from(data), owner: 0 };
    cluster.apply({ kind: "values", operations: [put] });
  }
  const texts = [...Array.from({ length: snapshotIndex }, () => "applied"), ...laterEntries];
  const entries = texts.map((text, at) => {
    return { index: at + 1, term: 1, kind: "command", data: Buffer.from(text) };
  });
  const hardState = { term: 1, vote: identity.node, commitIndex: entries.length };
  await storage.write({ hardState, entries, reset: undefined });

  const groups = [{ name: "voters", voters: [identity.node], weight: 1 }];
  const first = { groups, learners: [], witnesses: [], outgoingGroups: [], autoLeave: false };
  const configuration = name === "finalized" ? withAbilities(first) : first;
  const applied = { configurationAt: () => configuration, termAt: () => 1, catchingUp: () => [] };
  const limits = { snapshotEntries: 1_000, keptEntries: 0 };
  const parts = { storage, witness: false, clock, log, node: identity.node, ...limits };
  const taker = new SnapshotTaker(parts, () => cluster.tree, console.error);
  const rewritten = taker.rewrite();
  taker.consider(applied, 0);
  await rewritten;
  await storage.close();
}

/** A memory disk has the pages among the other files. */
async function imageOf(directory: string): Promise<DiskImage> {
  const files: Record<string, string> = {};
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || entry.parentPath === join(directory, "log")) continue;
    files[entry.name] = await readFile(join(entry.parentPath, entry.name), "base64");
  }
  const encodings = { keyEncoding: "base64", valueEncoding: "base64" };
  const table = new Level(join(directory, "log"), encodings);
  const records = await table.iterator().all();
  await table.close();
  return { files, records };
}
