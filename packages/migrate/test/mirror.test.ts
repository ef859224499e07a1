import type { Meridian } from "@meridian/client";
import type { SourceEvent, SourceNode } from "@meridian/connectors";
import { migrationRecordPath } from "@meridian/tree";
import { expect, test, vi } from "vitest";

import { Mirror } from "../src/mirror.ts";
import { encodeRecord, readRecord } from "../src/record.ts";
import { region } from "./support/region.ts";

const to = "/regions/us-west/copy";

/** Resumes a migration, or starts it if it has no record. */
async function open(
  meridian: Meridian,
  kind: "etcd" | "zookeeper",
  { overwrite = false, kept = [] as string[] } = {},
): Promise<Mirror> {
  if ((await readRecord(meridian, to)) === undefined) {
    const record = { format: 1, source: "old", token: "", others: [], currentMs: 0 } as const;
    await meridian.create(migrationRecordPath(to), encodeRecord(record), { parents: true });
  }
  const stored = await readRecord(meridian, to);
  if (stored === undefined) throw new Error("the record was written");
  const options = { to, kind, start: `${to}/`, overwrite, nowMs: () => 0 };
  return await Mirror.open(meridian, stored, { ...options, onKept: (path) => kept.push(path) });
}

const nodesOf = (data: Readonly<Record<string, string>>): readonly SourceNode[] => {
  return Object.entries(data).map(([path, text]) => {
    return { path: to + path, data: Buffer.from(text) };
  });
};
const whole = (data: Readonly<Record<string, string>>): SourceEvent => {
  return { kind: "whole", nodes: nodesOf(data) };
};

test("a source that comes back empty deletes nothing", async () => {
  const { meridian, settled } = await region();
  const mirror = await settled(open(meridian, "etcd"));
  await settled(mirror.apply(whole({ "/a": "1" })));
  await expect(settled(mirror.apply(whole({})))).rejects.toThrow("the source is empty");
  const resumed = await settled(open(meridian, "etcd"));
  await expect(settled(resumed.apply(whole({})))).rejects.toThrow("the source is empty");
  expect((await settled(meridian.get(`${to}/a`))).text).toBe("1");
});

/** The target's contents, without the migration record. */
async function held(meridian: Meridian): Promise<Readonly<Record<string, string>>> {
  const found: Record<string, string> = {};
  const visit = async (path: string): Promise<void> => {
    for (const name of (await meridian.children(path)).names) {
      if (name.startsWith("%")) continue;
      found[`${path}/${name}`.slice(to.length)] = (await meridian.get(`${path}/${name}`)).text;
      await visit(`${path}/${name}`);
    }
  };
  await visit(to);
  return found;
}

test("a mirror that starts again deletes what it wrote, and nothing else", async () => {
  const { meridian, settled } = await region();
  await settled(meridian.create(`${to}/older`, "stays", { parents: true }));
  const first = await settled(open(meridian, "zookeeper"));
  await settled(first.apply(whole({ "": "", "/a": "1", "/a/b": "2", "/c": "3" })));
  await settled(first[Symbol.asyncDispose]());
  await settled(meridian.create(`${to}/c/foreign`, "stays too"));
  const second = await settled(open(meridian, "zookeeper"));
  await settled(second.apply(whole({ "": "", "/c": "4" })));
  expect(await settled(held(meridian))).toEqual({
    "/older": "stays",
    "/c": "4",
    "/c/foreign": "stays too",
  });
});

test("a mirror that resumes at a member that is behind knows all that it wrote", async () => {
  const { meridian, settled } = await region();
  const first = await settled(open(meridian, "etcd"));
  await settled(first.apply(whole({ "/a": "1" })));
  // This stream has the snapshot that a member would send which has applied nothing since.
  const behind = meridian.changes({ prefix: to, from: "start", complete: true, bookmarkMs: 200 });
  await settled(behind.ready);
  await settled(first.apply(whole({ "/a": "1", "/b": "2" })));
  await settled(first[Symbol.asyncDispose]());
  vi.spyOn(meridian, "changes").mockReturnValueOnce(behind);
  const second = await settled(open(meridian, "etcd"));
  await settled(second.apply(whole({ "/a": "1" })));
  expect(await settled(held(meridian))).toEqual({ "/a": "1" });
});

test("what others changed stays and is named, until it is the same again", async () => {
  const { meridian, settled } = await region();
  const kept: string[] = [];
  const first = await settled(open(meridian, "etcd"));
  await settled(first.apply(whole({ "/a": "1", "/b": "1", "/c": "1" })));
  await settled(first[Symbol.asyncDispose]());
  await settled(meridian.set(`${to}/a`, "theirs"));
  await settled(meridian.delete(`${to}/b`));
  const second = await settled(open(meridian, "etcd", { kept }));
  await settled(second.apply(whole({ "/a": "2", "/b": "2", "/c": "2" })));
  expect(kept).toEqual([`${to}/a`, `${to}/b`]);
  expect(await settled(held(meridian))).toEqual({ "/a": "theirs", "/c": "2" });
  await settled(second.apply({ kind: "changes", nodes: nodesOf({ "/a": "theirs" }), gone: [] }));
  expect([...second.kept.keys()]).toEqual([`${to}/b`]);
  await settled(second.apply({ kind: "changes", nodes: nodesOf({ "/a": "3" }), gone: [] }));
  await settled(second[Symbol.asyncDispose]());
  const third = await settled(open(meridian, "etcd", { overwrite: true }));
  await settled(third.apply(whole({ "/a": "3", "/b": "3", "/c": "3" })));
  expect(await settled(held(meridian))).toEqual({ "/a": "3", "/b": "3", "/c": "3" });
});

test("a key that others changed goes with --overwrite once the source has deleted it", async () => {
  const { meridian, settled } = await region();
  const first = await settled(open(meridian, "etcd"));
  await settled(first.apply(whole({ "/a": "1", "/b": "1" })));
  await settled(meridian.set(`${to}/a`, "theirs"));
  await settled(meridian.create(`${to}/own`, "theirs"));
  await settled(first.apply({ kind: "changes", nodes: nodesOf({ "/a": "2" }), gone: [] }));
  await settled(first.apply({ kind: "changes", nodes: [], gone: [`${to}/a`] }));
  await settled(first.touch());
  await settled(first[Symbol.asyncDispose]());
  const second = await settled(open(meridian, "etcd"));
  await settled(second.apply(whole({ "/b": "1" })));
  expect([...second.kept.keys()]).toEqual([`${to}/a`]);
  await settled(second[Symbol.asyncDispose]());
  const third = await settled(open(meridian, "etcd", { overwrite: true }));
  await settled(third.apply(whole({ "/b": "1" })));
  expect(await settled(held(meridian))).toEqual({ "/b": "1", "/own": "theirs" });
});

test("a move goes on from an earlier copy, and names what is different there", async () => {
  const { meridian, settled } = await region();
  for (const name of ["a", "b", "c"]) {
    await settled(meridian.create(`${to}/${name}`, "1", { parents: true }));
  }
  const kept: string[] = [];
  const first = await settled(open(meridian, "etcd", { kept }));
  await settled(first.apply(whole({ "/a": "1", "/b": "other" })));
  await settled(first.touch());
  await settled(first[Symbol.asyncDispose]());
  const second = await settled(open(meridian, "etcd", { kept }));
  await settled(second.apply(whole({ "/a": "2", "/b": "other" })));
  expect(await settled(held(meridian))).toEqual({ "/a": "2", "/b": "1", "/c": "1" });
  expect(kept).toEqual([`${to}/b`, `${to}/b`]);
});

test("nodes of sessions in the target are left alone", async () => {
  const { meridian, settled } = await region();
  const mirror = await settled(open(meridian, "zookeeper"));
  await settled(mirror.apply(whole({ "": "" })));
  await settled(meridian.create(`${to}/live`, "here", { ephemeral: true }));
  const node = { path: `${to}/live`, data: Buffer.from("there"), ephemeral: true } as const;
  await settled(mirror.apply({ kind: "changes", nodes: [node], gone: [] }));
  await settled(mirror.apply({ kind: "changes", nodes: [], gone: [`${to}/live`] }));
  expect(await settled(held(meridian))).toEqual({ "/live": "here" });
});

test("a key goes although keys below it stay, and an empty one is a key", async () => {
  const { meridian, settled } = await region();
  const mirror = await settled(open(meridian, "etcd"));
  await settled(mirror.apply(whole({ "/a": "1", "/a/b": "2", "/empty": "" })));
  await settled(mirror.apply({ kind: "changes", nodes: [], gone: [`${to}/a`] }));
  const versionOf = async (path: string) => (await meridian.get(to + path)).stat.version;
  // Only a node that was never written counts as a mere parent.
  expect(await settled(versionOf("/a"))).toBe(0);
  expect(await settled(versionOf("/empty"))).toBe(1);
  expect(await settled(held(meridian))).toEqual({ "/a": "", "/a/b": "2", "/empty": "" });
});

test("large nodes and thousands of small ones arrive, and the next number goes on", async () => {
  const { meridian, settled } = await region();
  const many = Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [`/n${at}`, `${at}`]));
  const large = { "/large": "x".repeat(1_572_864), "/too-large": "x".repeat(1_572_865) };
  const mirror = await settled(open(meridian, "zookeeper"));
  const nodes = nodesOf({ "": "", "/queue": "", ...many, ...large }).map((node) => {
    return node.path.endsWith("/queue") ? { ...node, nextSequence: 5_000 } : node;
  });
  await settled(mirror.apply({ kind: "whole", nodes }));
  expect(mirror.kept).toEqual(
    new Map([[`${to}/too-large`, "is 1572865 bytes; the limit is 1572864"]]),
  );
  expect(await settled(mirror.raiseNumbers(3_000))).toBe(false);
  expect(await settled(mirror.raiseNumbers(3_000))).toBe(true);
  const next = meridian.create(`${to}/queue/item-`, "", { sequential: true });
  expect((await settled(next)).path).toBe(`${to}/queue/item-0000005000`);
  const { names } = await settled(meridian.children(to));
  expect(names).toHaveLength(Object.keys(many).length + 3);
  const { data } = await settled(meridian.get(`${to}/large`));
  expect(data).toHaveLength(1_572_864);
});

test("a second mirror ends the first one", async () => {
  const { meridian, settled } = await region();
  const first = await settled(open(meridian, "etcd"));
  const second = await settled(open(meridian, "etcd"));
  await settled(second.apply(whole({ "/a": "1" })));
  const outcome = first.apply(whole({ "/a": "1", "/b": "1" })).catch((error: unknown) => error);
  expect(await settled(outcome)).toMatchObject({ code: "TAKEN_OVER" });
});

test("a source's znode with the record's name is reported, and the rest is copied", async () => {
  const { meridian, settled } = await region();
  const kept: string[] = [];
  const mirror = await settled(open(meridian, "zookeeper", { kept }));
  await settled(mirror.apply(whole({ "/%migration": "mine", "/a": "1" })));
  expect(kept).toEqual([migrationRecordPath(to)]);
  expect((await settled(meridian.get(`${to}/a`))).text).toBe("1");
  expect((await settled(readRecord(meridian, to)))?.record.source).toBe("old");
  await settled(mirror.apply({ kind: "changes", nodes: [], gone: [migrationRecordPath(to)] }));
  expect(mirror.kept.size).toBe(0);
  expect((await settled(readRecord(meridian, to)))?.record.source).toBe("old");
});

test("a copy has the source's versions, also after skipped writes and a recreation", async () => {
  const { meridian, settled } = await region();
  const mirror = await settled(open(meridian, "zookeeper"));
  const copy = async (kind: "whole" | "changes", state: Record<string, [string, number]>) => {
    const nodes = Object.entries(state).map(([path, [text, version]]) => {
      return { path: to + path, data: Buffer.from(text), version };
    });
    const written = await settled(mirror.apply({ kind, nodes, gone: [] } as SourceEvent));
    for (const { path, data, version } of nodes) {
      const { text, stat } = await settled(meridian.get(path));
      expect([path, text, stat.version]).toEqual([path, data.toString(), version]);
    }
    return written;
  };
  await copy("whole", { "": ["", 0], "/epoch": ["7", 6], "/t": ["", 3], "/t/state": ["a", 40] });
  await copy("changes", { "/epoch": ["257", 256] });
  expect(await copy("changes", { "/t/state": ["a", 42] })).toBe(1);
  const recreated: Record<string, [string, number]> = { "/t": ["", 0], "/t/state": ["b", 1] };
  await copy("changes", recreated);
  expect(await copy("whole", { "": ["", 0], "/epoch": ["257", 256], ...recreated })).toBe(0);
});
