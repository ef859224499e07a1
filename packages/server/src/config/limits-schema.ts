import * as z from "zod";

import type { Limits, Timeouts } from "./settings.ts";
import { milliseconds } from "./value-schema.ts";

const positive = z.int().min(1).optional();
const bytes = z.int().min(0).optional();
const time = milliseconds.optional();

/** The `timeouts` section of a node's configuration. */
export const timeoutsSchema: z.ZodType<Timeouts> = z.strictObject({
  tickMs: time.describe(
    "Raft tick. `heartbeatMs` and `electionMs` are rounded to it; their defaults scale with it.",
  ),
  heartbeatMs: time.describe("Interval between the leader's heartbeats. Less than `electionMs`."),
  electionMs: time.describe(
    "Time without a heartbeat before a voter campaigns. A random delay is added. Unless this, " +
      "`tickMs` or `heartbeatMs` is set, a voter suspects its leader sooner, as its link permits.",
  ),
  sessionMinMs: time.describe("Shortest session timeout that a client is granted."),
  sessionMaxMs: time.describe(
    "Longest session timeout that a client is granted. With ZooKeeper as a backend, 40000.",
  ),
  leaderlessMs: time.describe(
    "Time without a leader before the node redirects its clients to other nodes.",
  ),
  awayMs: z
    .int()
    .min(10_000)
    .max(31_536_000_000)
    .optional()
    .describe(
      "How long a region keeps tombstones for an unreachable region. " +
        "A region that returns later resyncs the eventual zones.",
    ),
});

const caller = z
  .string()
  .refine(
    (text) => /^(?:default|(?:user|group|x509|ip|meridian):.+)$/.test(text),
    "default, or an identity such as user:ci, group:batch or meridian://shop/any/client/app",
  )
  .meta({ title: "identity" });

const callerLimits = z.strictObject({
  operationsPerSecond: positive.describe("Maximum operations per second."),
  bytesPerSecond: positive.describe("Maximum bytes per second."),
  watchesMax: positive.describe("Maximum open watches."),
  streamsMax: positive.describe("Maximum open streams."),
});

const admissionLimits = z.strictObject({
  sliceMs: positive.describe("Time spent on client work before the node polls its sockets again."),
  sliceBytes: positive.describe(
    "Bytes of client work processed before the node polls its sockets again.",
  ),
  inFlightBytes: positive.describe("Memory for large messages that are being read or processed."),
  uploadMs: positive.describe(
    "Time after which an incomplete message stops counting against `inFlightBytes`.",
  ),
  answerMs: positive.describe(
    "Time after which an unanswered message stops counting against `inFlightBytes`.",
  ),
});

/** The `limits` section of a node's configuration. */
export const limitsSchema: z.ZodType<Limits> = z.strictObject({
  streamsMax: positive.describe("Maximum client streams on this node."),
  writesMax: positive.describe("Maximum writes on this node waiting for the leader."),
  writeBytesMax: positive.describe("Maximum total size of the writes waiting for the leader."),
  snapshotEntries: positive.describe(
    "Log entries between snapshots. The interval is longer for a tree with very many znodes, " +
      "or with more than 64 MiB of data.",
  ),
  keptEntries: positive.describe(
    "Log entries retained behind a snapshot, so that slow followers can catch up from the log.",
  ),
  deletionsMax: positive.describe(
    "Number of tombstones above which a region waits only one minute for an unreachable region, " +
      "instead of `timeouts.awayMs`.",
  ),
  reserveBytes: bytes.describe(
    "Disk space reserved so that the node can start and delete data on a full disk. 0 disables it.",
  ),
  treeBytes: positive.describe(
    "Size of the tree, with its values on disk, at which writes that add data are refused.",
  ),
  historyBytes: bytes.describe(
    "Disk space for the history that watches and change streams use. With 0, it is kept in " +
      "memory only. If set, it also bounds each etcd store's old revisions, in place of 2 GiB, " +
      "but to no less than 12 MiB.",
  ),
  mirrorBytes: z
    .int()
    .min(1_000_000)
    .optional()
    .describe("Edges only: memory for the mirror, which then holds the most-read subtrees."),
  callers: z
    .record(caller, callerLimits)
    .optional()
    .describe(
      "Limits for each caller on this node, by identity, such as `user:ci`, `group:batch` or a " +
        "certificate URI. The entry `default` applies to all other callers. A caller above its " +
        "limit gets `OVERLOADED`.",
    ),
  admission: admissionLimits
    .optional()
    .describe("How the node shares its time and memory between callers under load."),
});
