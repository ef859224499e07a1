import type { SnapshotRecord } from "@meridian/tree";
import { expect, test } from "vitest";
import { decodeRecord, encodeRecord } from "../../src/snapshots/snapshot-codec.ts";

const path = "/global/a";

const zxids = { czxid: 900, mzxid: 901, pzxid: 900, ctimeMs: 1, mtimeMs: 2 };
const counts = { version: 1, cversion: 0, aversion: 0, dataLength: 1, numChildren: 0 };
const stat = { ...zxids, ...counts, ephemeralOwner: 0, revisions: { created: 7, modified: 8 } };

const records: readonly SnapshotRecord[] = [
  { kind: "quota", quota: { path, nodesMax: 7, bytesMax: undefined, countedTo: undefined } },
  { kind: "quota", quota: { path, nodesMax: undefined, bytesMax: 2 ** 53 - 1, countedTo: "" } },
  { kind: "quota", quota: { path: "/", nodesMax: 1, bytesMax: 1, countedTo: "/global/a/ü" } },
  {
    kind: "node",
    nextSequence: 0,
    change: { kind: "created", path, data: Buffer.from("a"), mode: "persistent", ttlMs: 0, stat },
  },
  { kind: "ending", session: 2 ** 52 },
  { kind: "cursor", position: { cluster: "global", incarnation: 2, index: 2 ** 33 } },
  {
    kind: "provisional",
    write: {
      index: 7,
      path,
      kind: "set",
      data: Buffer.from("own"),
      parents: false,
      parentsMade: 2,
      baseVersion: -1,
      base: Buffer.from("base"),
      timeMs: 5,
      isConditional: true,
      state: "PENDING",
      detail: "",
    },
  },
  {
    kind: "loss",
    loss: {
      id: "eu-7-0",
      path,
      data: Buffer.from("lost"),
      stamp: { ms: 5, counter: 1, region: "eu" },
      reason: "later write",
      lostTo: { ms: 6, counter: 0, region: "us" },
    },
  },
];

test("sessions, zones and cursors survive a snapshot unchanged", () => {
  for (const record of records) expect(decodeRecord(encodeRecord(record))).toEqual(record);
});

test("a header keeps the stores that are yet to be dropped", () => {
  const clock = { ms: 0, counter: 0 };
  const header = { kind: "header", index: 7, incarnation: 1, founding: undefined, clock } as const;
  const leftovers = ["/b", "/a"];
  expect(decodeRecord(encodeRecord({ ...header, leftovers }))).toMatchObject({ leftovers });
});

test("an answer to a failed multi comes back part by part", () => {
  const parts = (["undone", "failed", "untried"] as const).map((outcome) => {
    return { path, stat: undefined, code: outcome === "failed" ? "NO_NODE" : "", outcome } as const;
  });
  const result = { kind: "failed", code: "NO_NODE", message: "m", hint: "", parts } as const;
  const session = {
    session: 7,
    secret: Buffer.alloc(16, 1),
    timeoutMs: 6_000,
    appliedSequence: 3,
    attachment: 0,
    answers: [{ sequence: 3, index: 9, result }],
  };
  const found = decodeRecord(encodeRecord({ kind: "session", session }));
  expect(found).toMatchObject({ session: { answers: [{ sequence: 3, index: 9, result }] } });
});

test("a stored result keeps its offset for fencing tokens", () => {
  const fence = 2 ** 43;
  const own = { ...zxids, ...counts, ephemeralOwner: 7 };
  const results = [
    { kind: "node", path, stat: own, fence },
    { kind: "multi", parts: [{ path, stat: own, code: "", outcome: "done" }], fence },
  ] as const;
  for (const result of results) {
    const request = { key: "k", fingerprint: "f", index: 9, timeMs: 1, path, result };
    const found = decodeRecord(encodeRecord({ kind: "request", request }));
    expect(found).toMatchObject({ request: { result } });
  }
});
