import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nullData } from "@meridian/client";
import { Change } from "@meridian/wire";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  createBackup,
  listBackups,
  newKey,
  openStore,
  parseKey,
  restoreNodes,
  sealedStore,
  stateAt,
  verifyBackup,
} from "../src/index.ts";
import { change, clientWith, platform } from "./fake-client.ts";
import { MemoryStore } from "./memory-store.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "backup-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

const transaction = (index: number, timeMs: number, ...changes: object[]) => ({
  kind: "transaction",
  position: { cluster: "eu-west", index },
  timeMs,
  changes,
});
const events = [
  { kind: "snapshot", reason: "start" },
  {
    kind: "snapshot-part",
    nodes: [
      change("/a", "parent"),
      change("/a/b", "one"),
      change("/a/lock", "", { stat: { ephemeralOwner: 7 } }),
    ],
  },
  { kind: "snapshot-end" },
  transaction(8, 5_000, change("/a/b", "two"), change("/a/c", "new")),
  transaction(9, 6_000, change("/a/b")),
];
const follow = { path: "/", follow: true, nowMs: () => 1_000 };

test("a moment includes the changes that a mirror received after later ones", async () => {
  const store = new MemoryStore();
  const late = {
    ...transaction(3, 4_000, change("/late", "")),
    position: { cluster: "us", index: 3 },
  };
  const manifest = await createBackup(clientWith([...events, late]), store, follow);
  const { nodes } = await stateAt(store, manifest, 4_500);
  expect([nodes.has("/late"), nodes.has("/a/c")]).toEqual([true, false]);
});

test("a manifest tells the indexes that are saved from those that were announced", async () => {
  const ahead = { withheld: [], reached: [{ cluster: "eu-west", incarnation: 1, index: 12 }] };
  const manifest = await createBackup(clientWith([...events, ahead]), new MemoryStore(), follow);
  expect([manifest.indexes, manifest.savedIndexes]).toEqual([{ "eu-west": 12 }, { "eu-west": 9 }]);
});

test.for([
  ["empty", () => Buffer.alloc(0)],
  ["cut in its header", (file: Buffer) => file.subarray(0, 30)],
  ["zeroed", (file: Buffer) => Buffer.alloc(file.byteLength)],
  ["wrong in its fingerprint", (file: Buffer) => Buffer.from(file).fill(0, 16, 24)],
] as const)("an encrypted file that is %s counts as damaged", async ([, spoil]) => {
  const plain = new MemoryStore();
  const store = sealedStore(plain, parseKey(newKey()));
  const manifest = await createBackup(clientWith(events), store, follow);
  const file = `${manifest.id}/000002.jsonl.gz`;
  await plain.write(file, spoil((await plain.read(file))!));
  expect(await verifyBackup(store, manifest)).toEqual([{ file, reason: "damaged" }]);
  await plain.delete(file);
  await plain.write(`${manifest.id}/manifest.json`, Buffer.alloc(0));
  expect(await listBackups(store)).toMatchObject([{ lost: "damaged" }]);
});

test("a backup gives back the state of any time and position", async () => {
  const store = await openStore(directory);
  await createBackup(clientWith(events), store, follow);
  const [manifest] = await listBackups(store);
  if (manifest === undefined) throw new Error("there is a backup");
  const texts = async (moment: number | string) => {
    const { nodes } = await stateAt(store, manifest, moment);
    return [...nodes.values()].map(
      ({ path, data = "" }) => `${path}=${Buffer.from(data, "base64").toString()}`,
    );
  };
  expect(await texts(1_000)).toEqual(["/a=parent", "/a/b=one", "/a/lock="]);
  expect(await texts("eu-west@8")).toEqual(["/a=parent", "/a/b=two", "/a/lock=", "/a/c=new"]);
  expect(await texts(Infinity)).toEqual(["/a=parent", "/a/lock=", "/a/c=new"]);
  await expect(texts("eu-west@10")).rejects.toThrow("no transaction eu-west@10");
});

test("changes share files, and count without what was written after the description", async () => {
  const store = await openStore(directory);
  let nowMs = 0;
  let isLost = false;
  const changes = Array.from({ length: 50 }, (_, at) =>
    transaction(10 + at, 7_000 + at, change("/a/b", String(at))),
  );
  const manifest = await createBackup(
    clientWith([...events, ...changes]),
    {
      ...sealedStore(store, undefined),
      write: async (name, content) => {
        isLost ||= name.endsWith("manifest.json") && String(content).includes('"untilMs":7040');
        if (!isLost || !name.endsWith("manifest.json")) await store.write(name, content);
      },
    },
    { ...follow, nowMs: () => (nowMs += 2_000) }, // Every change is followed by a flush.
  );
  expect(manifest.segments.map(({ transactions }) => transactions)).toEqual([1, 52]);
  const [stored] = await listBackups(store);
  if (stored === undefined) throw new Error("there is one");
  expect(await verifyBackup(store, stored)).toEqual([]);
  const { nodes } = await stateAt(store, stored, Infinity);
  expect(nodes.get("/a/b")?.data).toBe(Buffer.from("39").toString("base64"));
});

test("a restore makes what is missing, and leaves out what belonged to sessions", async () => {
  const store = await openStore(directory);
  const manifest = await createBackup(clientWith(events), store, follow);
  const { nodes } = await stateAt(store, manifest, "eu-west@8");
  const there = new Map([["/a", "parent"]]);
  there.set("/a/b", "other");
  const result = await restoreNodes(platform(there), nodes.values());
  expect(result).toEqual({ created: 1, changed: 1, unchanged: 1, skipped: 1, refused: [] });
  expect(Object.fromEntries(there)).toEqual({ "/a": "parent", "/a/b": "two", "/a/c": "new" });
});

test("a restore reinstates no certificate that was revoked after the backup", async () => {
  const path = "/meridian/revocations";
  const there = new Map([[path, "newer"]]);
  await restoreNodes(platform(there), [{ path, data: Buffer.from("[]").toString("base64") }]);
  expect(there.get(path)).toBe("newer");
});

test("null data comes back as null data", async () => {
  const store = await openStore(directory);
  const changes = [change("/empty", ""), change("/none", "", { data: nullData })];
  const stream = clientWith([...events, transaction(10, 7_000, ...changes)]);
  const { nodes } = await stateAt(store, await createBackup(stream, store, follow), "eu-west@10");
  const meridian = platform(new Map());
  const create = vi.spyOn(meridian, "create");
  await restoreNodes(meridian, nodes.values());
  const nulls = create.mock.calls.filter(([, data]) => data === nullData);
  expect(nulls.map(([path]) => path)).toEqual(["/none"]);
});

test("a queue goes on above the numbers that came back, and access lists are kept", async () => {
  const there = new Map<string, string>();
  const lists = new Map<string, unknown>();
  const entries = [{ scheme: "digest", id: "ann:x", permissions: 31 }];
  const meridian = platform(there, lists);
  const result = await restoreNodes(meridian, [
    { path: "/q", data: "" },
    { path: "/q/item-0000000205", data: "", access: entries },
    { path: "/q/item-0000000207", data: "" },
    { path: "/q/+4912345678901", data: "" },
  ]);
  expect(result).toMatchObject({ created: 4, refused: [] });
  expect(lists).toEqual(new Map([["/q/item-0000000205", entries]]));
  const { stat } = await meridian.exists("/q");
  expect([stat?.numChildren, stat?.cversion]).toEqual([3, 2 * 208 - 3]);
});

test("missing and damaged files are named, and the rest is usable", async () => {
  const store = await openStore(directory);
  const manifest = await createBackup(clientWith(events), store, follow);
  expect(await verifyBackup(store, manifest)).toEqual([]);
  const file = (number: number) => join(directory, manifest.id, `00000${number}.jsonl.gz`);
  const bytes = readFileSync(file(2));
  bytes[20] = (bytes[20] ?? 0) ^ 1;
  writeFileSync(file(2), bytes);
  const { damages, nodes } = await stateAt(store, manifest, Infinity);
  expect(damages).toEqual([{ file: `${manifest.id}/000002.jsonl.gz`, reason: "damaged" }]);
  expect([...nodes.keys()]).toEqual(["/a", "/a/b", "/a/lock"]);
  rmSync(file(1));
  expect((await verifyBackup(store, manifest)).map(({ reason }) => reason)).toEqual([
    "missing",
    "damaged",
  ]);
});

test("a damaged file of changes counts up to the damage", async () => {
  const store = new MemoryStore();
  let nowMs = 0;
  const changes = ["a", "b", "c"].map((name, at) =>
    transaction(10 + at, 7_000 + at, change("/a/b", name)),
  );
  const manifest = await createBackup(clientWith([...events, ...changes]), store, {
    ...follow,
    nowMs: () => (nowMs += 2_000), // Every change is followed by a flush.
  });
  const file = `${manifest.id}/000002.jsonl.gz`;
  const bytes = (await store.read(file)) ?? Buffer.alloc(0);
  const values = new Set<string>();
  for (let at = 0; at < bytes.length; at += 1) {
    const damaged = Buffer.from(bytes);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    await store.write(file, damaged);
    const { damages, nodes } = await stateAt(store, manifest, Infinity);
    expect(damages).toEqual([{ file, reason: "damaged" }]);
    values.add(Buffer.from(nodes.get("/a/b")?.data ?? "", "base64").toString());
  }
  // "c": two header bytes are unused, so the data is intact. "": the node was deleted.
  expect([...values]).toEqual(["one", "c", "two", "", "a", "b"]);
});

test("a backup without its description is described anew from the rest", async () => {
  const store = await openStore(directory);
  const manifest = await createBackup(clientWith(events), store, follow);
  const file = `${manifest.id}/manifest.json`;
  for (const lost of ["damaged", "missing"] as const) {
    if (lost === "missing") rmSync(join(directory, file));
    else await store.write(file, Buffer.from("{"));
    const [found] = await listBackups(store);
    if (found === undefined) throw new Error("its files are there");
    expect(await verifyBackup(store, found)).toEqual([{ file, reason: lost }]);
    const { nodes } = await stateAt(store, found, Infinity);
    expect([...nodes.keys()]).toEqual(["/a", "/a/lock", "/a/c"]);
  }
});

test("encrypted files open only with their key and under their name", async () => {
  const plain = await openStore(directory);
  const key = parseKey(newKey());
  const store = sealedStore(plain, key);
  const manifest = await createBackup(clientWith(events), store, follow);
  const names = (await plain.list()).filter((name) => name.includes("/"));
  expect(names).toHaveLength(3);
  for (const name of names) {
    const content = await plain.read(name);
    expect(content?.includes("segments")).toBe(false);
    expect(content?.subarray(0, 8).toString()).toBe("MERIDIAN");
  }
  expect(await listBackups(store)).toEqual([manifest]);
  expect(await verifyBackup(store, manifest)).toEqual([]);
  await expect(listBackups(sealedStore(plain, undefined))).rejects.toThrow("pass its key");
  const other = sealedStore(plain, parseKey(newKey()));
  await expect(listBackups(other)).rejects.toThrow("a different key");
  // A file overwritten with the contents of another counts as damaged.
  const [first = "", second = ""] = names;
  await plain.write(second, (await plain.read(first)) ?? Buffer.alloc(0));
  expect(await verifyBackup(store, manifest)).toEqual([{ file: second, reason: "damaged" }]);
  expect(() => parseKey("secret")).toThrow("64 hexadecimal digits");
});

test("without a first number, a restored node passes those it used, or says so", async () => {
  const nodeAt = (path: string, next: number) => {
    const exact = Change.encode({ stat: { cversion: 2 * next } });
    return { path, data: "", exact: Buffer.from(exact).toString("base64") };
  };
  const meridian = platform(new Map());
  const nodes = [nodeAt("/few", 70), nodeAt("/many", 10_000_000)];
  const { refused } = await restoreNodes(meridian, nodes, undefined, 1);
  expect((await meridian.exists("/few")).stat?.cversion).toBe(140);
  expect(refused).toEqual([
    { path: "/many", reason: expect.stringContaining("could not be advanced") },
  ]);
});

test.each(["S3://b/x", "s3:/b/x", "gs://b/x", " s3://b"])(
  "%j is no directory",
  async (location) => {
    await expect(openStore(location)).rejects.toThrow("s3://BUCKET/FOLDER");
  },
);
