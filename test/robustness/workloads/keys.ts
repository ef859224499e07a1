import { MeridianError } from "@meridian/client";

import type { Random } from "../../linearizability/support/random.ts";
import type { Answer, Pair } from "../clients/etcd-client.ts";
import type { Task } from "../crew.ts";
import { textOf } from "../log.ts";
import { brief } from "../values.ts";
import { busyDirectories, busyNames, type Scene } from "./scene.ts";
import { claimWrite, ignoreRace } from "./writes.ts";

/** Revisions kept by a compaction: enough to reach back before the last fault. */
const keptRevisions = 3_000;

/** Tasks in which clientv3 uses the busy directories. Every response must match the log. */
export function keyTasks(scene: Scene): readonly Task[] {
  const { etcd } = scene;
  const step = (random: Random): Promise<unknown> => anyOperation(scene, random).catch(ignoreRace);
  const busy = { name: `${etcd.name} in the busy directories`, restMsMax: 20, step };
  const compact = async (): Promise<void> => {
    const revision = etcd.revision - keptRevisions;
    if (revision > etcd.compacted + keptRevisions / 2) await etcd.compact(revision);
  };
  return [busy, busy, { name: `${etcd.name}'s compactions`, restMsMax: 200, step: compact }];
}

/** Picks an uncompacted revision at most `distanceMax` before the latest. */
export function oldRevision({ etcd }: Scene, random: Random, distanceMax: number): number {
  return Math.max(etcd.compacted + 1, etcd.revision - random.below(distanceMax));
}

/** Reads a directory's keys, and claims that they match the log at the response's revision. */
export async function range(
  { etcd, findings }: Scene,
  directory: string,
  isSerializable = false,
): Promise<Answer> {
  // The client takes turns between doors, and each may answer a serializable read from its past.
  const known = isSerializable ? 0 : etcd.revision;
  const answer = await etcd.do({
    kind: "get",
    path: `${directory}/`,
    isPrefix: true,
    isSerializable,
  });
  const { revision, count, pairs } = answer;
  const what = `${etcd.name} reads ${directory} at ${revision}`;
  if (revision < known) findings.note("range", `${what}, after it has seen ${known}`);
  findings.compare("range", what, listed(pairs, count), (log) => {
    return listed(log.range(directory, revision));
  });
  return answer;
}

/** Deletes a directory's keys, and claims that all were deleted at the response's revision. */
export async function deleteRange({ etcd, findings }: Scene, directory: string): Promise<void> {
  const path = `${directory}/`;
  const { revision, count, pairs } = await etcd.do({ kind: "delete", path, isPrefix: true });
  const what = `${etcd.name} deletes ${directory} at ${revision}`;
  findings.compare("range-delete", `${what} and leaves`, listed([]), (log) => {
    return listed(log.range(directory, revision));
  });
  if (count === 0 && pairs.length === 0) return;
  findings.compare("prev-kv", what, listed(pairs, count), (log) => {
    return listed(log.range(directory, revision - 1));
  });
}

async function anyOperation(scene: Scene, random: Random): Promise<unknown> {
  const directory = random.pick(busyDirectories);
  const path = `${directory}/${random.pick(busyNames)}`;
  const data = random.chance(0.1) ? "" : scene.values.next(random);
  const operations = [
    () => put(scene, path, data),
    () => put(scene, path, data),
    () => transact(scene, directory, path),
    () => readOld(scene, directory, oldRevision(scene, random, 2 * keptRevisions)),
    () => (random.chance(0.5) ? deleteRange(scene, directory) : range(scene, directory)),
    () => range(scene, directory, true),
  ];
  return await random.pick(operations)();
}

async function put({ etcd, findings }: Scene, path: string, data: string): Promise<void> {
  const write = { what: `${etcd.name}'s put`, data, count: 1 };
  const request = etcd.do({ kind: "put", path, data });
  const { revision, pairs } = await claimWrite(findings, write, request);
  const what = `${etcd.name} puts ${path} at ${revision}`;
  findings.compare("prev-kv", what, textOf(pairs[0]), (log) => textOf(log.key(path, revision - 1)));
  findings.compare("transaction", what, `"${brief(data)}" of ${revision}`, (log) => {
    const pair = log.key(path, revision);
    return `"${pair?.data}" of ${pair?.modified}`;
  });
}

/** Writes every key in a directory if one key is unchanged, like a Kubernetes guarded write. */
async function transact(scene: Scene, directory: string, path: string): Promise<void> {
  const { etcd, findings, values } = scene;
  const { pairs } = await range(scene, directory);
  const modified = pairs.find((pair) => pair.path === path)?.modified ?? 0;
  const data = values.small();
  const puts = busyNames.map((name) => {
    return { kind: "put", path: `${directory}/${name}`, data, isBrief: true } as const;
  });
  const write = { what: `${etcd.name}'s txn`, data, count: puts.length };
  const request = etcd.txn(puts, { target: "revision", path, revision: modified });
  const { revision } = await claimWrite(findings, write, request);
  const what = `${etcd.name} compares the revision of ${path} at ${revision}`;
  findings.compare("transaction", what, String(modified), (log) => {
    return String(log.key(path, revision - 1)?.modified ?? 0);
  });
}

async function readOld(
  { etcd, findings }: Scene,
  directory: string,
  revision: number,
): Promise<void> {
  const what = `${etcd.name} reads ${directory} at the old revision ${revision}`;
  try {
    const path = `${directory}/`;
    const { pairs, count } = await etcd.do({ kind: "get", path, isPrefix: true, revision });
    findings.compare("old-revision", what, listed(pairs, count), (log) => {
      return listed(log.range(directory, revision));
    });
  } catch (error) {
    if (!(error instanceof MeridianError) || error.code !== "COMPACTED") throw error;
    if (revision < etcd.compacted) return;
    findings.note("old-revision", `${what}: compacted, but only ${etcd.compacted} was asked for`);
  }
}

function listed(pairs: readonly Pair[], count = pairs.length): string {
  return `${count} keys: ${brief(pairs.map((pair) => textOf(pair)).join(", "))}`;
}
