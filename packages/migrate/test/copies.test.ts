/** What an import or a migration keeps, and what it refuses unless a flag accepts it. */
import { setTimeout } from "node:timers/promises";

import { type Meridian, MeridianError } from "@meridian/client";
import type { Snapshot, SourceEvent, SourceNode } from "@meridian/connectors";
import { parseSource } from "@meridian/connectors/address";
import { expect, test, vi } from "vitest";

import { compare } from "../src/comparison.ts";
import { Cutover, type CutoverOptions } from "../src/cutover.ts";
import { type CopyOptions, importSnapshot } from "../src/import.ts";
import type { Mirror } from "../src/mirror.ts";
import { followSource, type Move } from "../src/move.ts";
import { region } from "./support/region.ts";

const to = "/regions/us-west/copy";
const address = "zookeeper://old:2181/app";
const place = { address, source: parseSource(address), to };
const { signal } = new AbortController();
const ignore = (): void => {};
const reports = { onOmissions: ignore, onKept: ignore, onStrays: ignore, onAway: ignore };
const secret = { access: [{ scheme: "digest", id: "ann:hash", permissions: 31 }] };

const nodeAt = (path: string, text: string, more: Partial<SourceNode> = {}): SourceNode => {
  return { path: to + path, data: Buffer.from(text), ...more };
};
const whole = (nodes: readonly SourceNode[], more: Partial<Snapshot> = {}): Snapshot => {
  return { kind: "whole", nodes: [nodeAt("", ""), ...nodes], ...more };
};

function importOf(meridian: Meridian, snapshot: Snapshot, flags: Partial<CopyOptions> = {}) {
  const progress = { onRead: ignore, onWritten: ignore, onPassed: ignore, onLoss: ignore };
  const options = { ...progress, onOmissions: ignore, ...flags };
  return importSnapshot(meridian, place, snapshot, options);
}

/** A source that has these events, and then stays current. */
function moveOf(events: readonly SourceEvent[], flags: Partial<Move> = {}): Move {
  async function* stream(): AsyncGenerator<SourceEvent> {
    yield* events;
    for (;;) yield await Promise.resolve({ kind: "current" } as const);
  }
  return { ...place, overwrite: false, events: stream, ...flags };
}

/** Follows a source until it is current. */
function follow(meridian: Meridian, move: Move): Promise<void> {
  const onApplied = ({ kind }: SourceEvent): boolean => kind === "current";
  return followSource(meridian, move, { ...reports, onApplied }, signal);
}

const copies = {
  import: importOf,
  follow: (meridian: Meridian, snapshot: Snapshot, flags: object = {}) =>
    follow(meridian, moveOf([snapshot], flags)),
};
const plain = [nodeAt("/a", "1")];
const guarded = [nodeAt("/a", "1", secret), nodeAt("/a/b", "2")];

const cases = [
  ["a login", whole(plain, { hasAuthentication: true }), {}, "acceptOpen", "--accept-open"],
  ["a client certificate", whole(plain), { cert: "me.pem" }, "acceptOpen", "--accept-open"],
  ["an ACL", whole(guarded), {}, "acceptOpen", "--accept-open"],
  ["flags", whole(plain, { flagged: [`${to}/a`] }), {}, "acceptLoss", "--accept-loss"],
  ["a reserved name", whole(plain, { reserved: [`${to}/%!a`] }), {}, "acceptLoss", "--accept-loss"],
  ["a full counter", whole([nodeAt("/a", "1", { nextSequence: -5 })]), {}, "acceptLoss", "2^30"],
] as const;

for (const [name, copy] of Object.entries(copies)) {
  test.for(cases)(`${name} of a source with %s needs a flag`, async (row) => {
    const [, snapshot, flags, choice, text] = row;
    const { meridian, settled } = await region();
    await expect(settled(copy(meridian, snapshot, flags))).rejects.toThrow(text);
    expect((await settled(meridian.exists(to))).exists).toBe(false);
    await settled(copy(meridian, snapshot, { ...flags, [choice]: true }));
    expect((await settled(meridian.exists(`${to}/a`))).exists).toBe(true);
  });

  test(`${name} of a source that is empty, or hides keys, is refused`, async () => {
    const { meridian, settled } = await region();
    await expect(settled(copy(meridian, whole([])))).rejects.toThrow("the source is empty");
    const partial = whole(plain, { incomplete: "it hides keys" });
    await expect(settled(copy(meridian, partial))).rejects.toThrow("it hides keys");
  });
}

test("an empty source does not verify", async () => {
  const { meridian, settled } = await region();
  await settled(meridian.create(to, "", { parents: true }));
  const compared = compare(meridian, moveOf([whole([])]), signal, false);
  await expect(settled(compared)).rejects.toThrow("the source is empty");
});

test("a protected znode that appears later stops a migration, until that is accepted", async () => {
  const { meridian, settled } = await region();
  const late = nodeAt("/late", "secret", secret);
  const events = [whole(plain), { kind: "changes", nodes: [late], gone: [] }] as const;
  await expect(settled(follow(meridian, moveOf(events)))).rejects.toThrow("--accept-open");
  const again = [whole([...plain, late])];
  await expect(settled(follow(meridian, moveOf(again)))).rejects.toThrow("--accept-open");
  expect((await settled(meridian.exists(late.path))).exists).toBe(false);
  await settled(follow(meridian, moveOf(again, { acceptOpen: true })));
  await settled(follow(meridian, moveOf(again)));
  expect((await settled(meridian.get(late.path))).text).toBe("secret");
});

test("an import needs no flag for a protected znode without children", async () => {
  const { meridian, settled } = await region();
  await settled(importOf(meridian, whole([nodeAt("/a", "1", secret)])));
  await expect(settled(meridian.get(`${to}/a`))).rejects.toThrow("access control list");
});

test("an import can be repeated, and replaces other values only with --overwrite", async () => {
  const { meridian, settled } = await region();
  const snapshot = whole([nodeAt("/a", "1"), nodeAt("/b", "1")]);
  await settled(importOf(meridian, whole(plain)));
  expect(await settled(importOf(meridian, snapshot))).toMatchObject({ created: 1, refused: [] });
  await settled(meridian.set(`${to}/a`, "newer"));
  await expect(settled(importOf(meridian, snapshot))).rejects.toThrow("add --overwrite");
  expect((await settled(meridian.get(`${to}/a`))).text).toBe("newer");
  await settled(importOf(meridian, snapshot, { overwrite: true }));
  expect((await settled(meridian.get(`${to}/a`))).text).toBe("1");
});

test("an import that cannot rule out an earlier cutover adds nothing to present data", async () => {
  const { meridian, settled } = await region();
  const get = meridian.get.bind(meridian);
  vi.spyOn(meridian, "get").mockImplementation(async (path, options) => {
    if (path.startsWith(to) || path.startsWith("/meridian")) return await get(path, options);
    throw new MeridianError("PERMISSION_DENIED", "no rule permits it");
  });
  const snapshot = whole([nodeAt("/a", "1"), nodeAt("/b", "1")]);
  await settled(importOf(meridian, snapshot));
  await settled(meridian.delete(`${to}/b`));
  await expect(settled(importOf(meridian, snapshot))).rejects.toThrow(/may not read.*--overwrite/);
  expect((await settled(meridian.exists(`${to}/b`))).exists).toBe(false);
  await settled(importOf(meridian, snapshot, { overwrite: true }));
  expect((await settled(meridian.exists(`${to}/b`))).exists).toBe(true);
});

test("an import keeps a value that is written after its check", async () => {
  const { meridian, settled } = await region();
  const create = meridian.create.bind(meridian);
  vi.spyOn(meridian, "create").mockImplementationOnce(async (...args) => {
    await create(`${to}/a`, "newer", { parents: true });
    return await create(...args);
  });
  const { refused } = await settled(importOf(meridian, whole(plain)));
  expect(refused).toEqual([{ path: `${to}/a`, reason: expect.stringContaining("--overwrite") }]);
  expect((await settled(meridian.get(`${to}/a`))).text).toBe("newer");
});

test("an import keeps the versions, also when it is repeated", async () => {
  const { meridian, settled } = await region();
  for (const version of [5, 230]) {
    const snapshot = whole([nodeAt("/a", `${version}`, { version })]);
    await settled(importOf(meridian, snapshot, { overwrite: true }));
    const now = await settled(meridian.get(`${to}/a`));
    expect(now).toMatchObject({ text: `${version}`, stat: { version } });
  }
});

test("a migration ends once its target is deleted, and copies nothing again", async () => {
  const { meridian, settled } = await region();
  let isCurrent = false;
  const onApplied = async ({ kind }: SourceEvent): Promise<boolean> => {
    if (kind === "whole" && isCurrent) return true;
    if (kind === "current" && !isCurrent) await meridian.delete(to, { recursive: true });
    isCurrent ||= kind === "current";
    return false;
  };
  const events = async function* (): AsyncGenerator<SourceEvent> {
    yield whole(plain);
    yield await Promise.resolve({ kind: "current" } as const);
    yield { kind: "changes", nodes: [nodeAt("/a", "2")], gone: [] };
    throw new MeridianError("DEADLINE", "the source is silent");
  };
  const following = followSource(
    meridian,
    moveOf([], { events }),
    { ...reports, onApplied },
    signal,
  );
  // The pause before a resync takes real time.
  const outcomes: unknown[] = [];
  void following.then(String, String).then((it) => outcomes.push(it));
  while (outcomes.length === 0) await settled(meridian.exists(to)).then(() => setTimeout(5));
  expect(outcomes).toEqual([expect.stringContaining("has been deleted")]);
  expect((await settled(meridian.exists(`${to}/a`))).exists).toBe(false);
});

test("a migration creates its target with the source's data and version", async () => {
  const { meridian, settled } = await region();
  await settled(follow(meridian, moveOf([{ kind: "whole", nodes: [nodeAt("", "root")] }])));
  expect(await settled(meridian.get(to))).toMatchObject({ text: "root", stat: { version: 0 } });
});

test("a cutover that may not raise revisions changes nothing", async () => {
  const { meridian, settled } = await region();
  const raiseRevisions = () => Promise.reject(new Error("needs the role admin"));
  const options = { quietMs: 0, signal, raiseRevisions, onOmissions: ignore, onCopied: ignore };
  const move = moveOf([whole(plain, { revision: 1e6 })]);
  const cutover = new Cutover(meridian, move, options as unknown as CutoverOptions);
  await expect(settled(cutover.run())).rejects.toThrow("needs the role admin");
  expect((await settled(meridian.exists(to))).exists).toBe(false);
});

test.for([1, 2, 9])("a target with one child goes on at the source's number %i", async (next) => {
  const { meridian, settled } = await region();
  const nodes = [nodeAt("", "", { nextSequence: next }), ...plain];
  const onApplied = (_: SourceEvent, mirror: Mirror) => mirror.raiseNumbers(100);
  const move = moveOf([{ kind: "whole", nodes }]);
  await settled(followSource(meridian, move, { ...reports, onApplied }, signal));
  const { path } = await settled(meridian.create(`${to}/n-`, "", { sequential: true }));
  expect(Number(path.slice(-10))).toBe(next);
});
