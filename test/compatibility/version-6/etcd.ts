/** The large values and old revisions that etcd's clients keep in stores. */
import { writeFileSync } from "node:fs";

import { base64, Gateway, type Kv } from "../../system/stores/gateway.ts";
import { until } from "../../system/support/condition.ts";
import { watch } from "../version-2/doors.ts";
import { largeBytes, summaryOf, valueOf } from "./values.ts";

const prefix = "/large/";
/** The key whose old revisions are read. */
const changing = `${prefix}changing`;
/** A store's revisions have gaps, so a key below this prefix notes each one of `changing`. */
const notes = "/revisions/";
const lease = 6_006;

/** One write of `changing`: a label and a size, or its deletion. */
type Change = readonly [label: string, bytes: number] | "delete";

/**
 * Writes values on both sides of the size at which they go into files. One key is overwritten,
 * deleted and created again, and its first revision is compacted.
 */
export async function writeEarlier(address: string, bytesMax: number): Promise<void> {
  const door = new Gateway(address);
  await readKeys(address);
  await door.put(`${prefix}in-memory`, valueOf("in memory", largeBytes - 1));
  await door.put(`${prefix}smallest`, valueOf("smallest", largeBytes));
  await door.put(`${prefix}largest`, valueOf("largest", bytesMax));
  await door.put(`${prefix}deleted-later`, valueOf("deleted later", 2_000));
  await door.grant(3_600, lease);
  await door.put(`${prefix}leased`, valueOf("leased", 2_000), { lease });
  await change(door, [
    ["compacted", 2_000],
    ["compacted later", 2_000],
    ["oldest", 2_000],
    ["small", 10],
    ["deleted next", 2_000],
    "delete",
    ["created again", 2_000],
  ]);
  await compact(door, 1);
}

/** Overwrites and deletes values of `writeEarlier`, adds one, and compacts one more revision. */
export async function writeLater(address: string, bytesMax: number): Promise<void> {
  const door = new Gateway(address);
  await readKeys(address);
  await change(door, [
    ["later", 2_000],
    ["later and small", 20],
    ["latest", 2_000],
  ]);
  await door.put(`${prefix}added`, valueOf("added", bytesMax));
  await door.must("kv/deleterange", { key: base64(`${prefix}deleted-later`) });
  await compact(door, 2);
}

/** Waits until the door serves, and returns the keys with their revisions and leases. */
export async function readKeys(address: string): Promise<readonly object[]> {
  const door = new Gateway(address);
  return (await until(`the keys at ${address}`, 20_000, () => door.list(prefix))).map(shorten);
}

/** Reads the keys now, and at each revision of the changing key. Then replays its history. */
export async function readHistory(address: string): Promise<object> {
  const door = new Gateway(address);
  const keys = await readKeys(address);
  const revisions = await revisionsOf(door);
  const range = { key: base64(prefix), range_end: base64("/large0") };
  const states: unknown[] = [];
  for (const revision of revisions) {
    const { kvs = [], message } = await door.call("kv/range", { ...range, revision });
    states.push(message ?? kvs.map(shorten));
  }
  const replayed = revisions.slice(3);
  const request = { key: base64(changing), start_revision: replayed[0], prev_kv: true };
  const events = await watch({ addressOf: () => address }, request, replayed.length);
  return { keys, states, events };
}

/** Overwrites a stored large value, and compacts most of the history. Returns what is left. */
export async function changeHistory(address: string): Promise<object> {
  const door = new Gateway(address);
  const revisions = await revisionsOf(door);
  const key = base64(changing);
  const value = base64(valueOf("newest", 2_000));
  const replaced = (await door.must("kv/put", { key, value, prev_kv: true }))["prev_kv"] as Kv;
  await compact(door, revisions.length - 1);
  await door.must("lease/revoke", { ID: lease });
  const states: unknown[] = [];
  for (const revision of [...revisions.slice(-2), 0]) {
    const { kvs = [], message } = await door.call("kv/range", { key, revision });
    states.push(message ?? kvs.map((kv) => shorten(kv).value));
  }
  const leased = await door.must("kv/range", { key: base64(`${prefix}leased`) });
  return { replaced: shorten(replaced), states, leased: leased.kvs?.length ?? 0 };
}

/** Saves the store as `etcdctl snapshot save` does. */
export async function saveSnapshot(address: string, file: string): Promise<void> {
  const url = `http://${address}/v3/maintenance/snapshot`;
  const response = await fetch(url, { method: "POST", body: "{}" });
  const lines = (await response.text()).trim().split("\n");
  const parts = lines.map((line) => (JSON.parse(line) as { result: { blob: string } }).result);
  writeFileSync(file, Buffer.concat(parts.map(({ blob }) => Buffer.from(blob, "base64"))));
}

async function change(door: Gateway, changes: readonly Change[]): Promise<void> {
  for (const each of changes) {
    const { header } = await (each === "delete"
      ? door.must("kv/deleterange", { key: base64(changing) })
      : door.must("kv/put", { key: base64(changing), value: base64(valueOf(...each)) }));
    await door.put(notes + header.revision.padStart(20, "0"), "");
  }
}

/** The revisions of the changing key, oldest first. */
async function revisionsOf(door: Gateway): Promise<readonly number[]> {
  const kvs = await door.list(notes);
  return kvs.map(({ key }) => Number(Buffer.from(key, "base64").toString().slice(notes.length)));
}

/** Compacts the first `count` revisions of the changing key. */
async function compact(door: Gateway, count: number): Promise<void> {
  await door.must("kv/compaction", { revision: (await revisionsOf(door))[count] });
}

function shorten(kv: Kv): Kv {
  const key = Buffer.from(kv.key, "base64").toString();
  return { ...kv, key, value: summaryOf(Buffer.from(kv.value ?? "", "base64")) };
}
