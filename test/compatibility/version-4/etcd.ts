/** The keys, the history and the lease of an etcd store. A door is asked only for its own lease. */
import { until } from "../../system/support/condition.ts";
import { askEtcd, base64, watch, writerAt } from "../version-2/doors.ts";

/** The door of a store, and the id of the lease that its client uses. */
export interface Store {
  readonly address: string;
  readonly lease: string;
}

const allKeys = { key: base64("\0"), range_end: base64("\0") };
const key = base64("/config");

/** Writes three revisions of a key, and a key with a lease. All stores use the same names. */
export async function writeStore(store: Store): Promise<void> {
  const { lease } = store;
  const { ask, put } = writerAt(doorOf(store));
  await until("an open door", 20_000, () => put("/first", "").then(() => true));
  for (const value of ["one", "two", "three"]) await put("/config", `${value} of ${lease}`);
  await ask("lease/grant", { ID: lease, TTL: 3_600 });
  await put("/leased", lease, { lease });
}

/** Reads all keys with their revisions, an old revision, the history and the lease. */
export async function readStore(store: Store): Promise<object> {
  const door = doorOf(store);
  const keys = await keysOf(store, allKeys);
  const revision = keys[0]?.create_revision;
  return {
    keys,
    oldest: await askEtcd(door, "kv/range", { key, revision }),
    history: await watch(door, { key, start_revision: revision }, 3),
    lease: await askEtcd(door, "lease/timetolive", { ID: store.lease, keys: true }),
  };
}

/** Creates a key, then revokes the lease and waits until its key is gone. */
export async function changeStore(store: Store): Promise<object> {
  const { ask, put } = writerAt(doorOf(store));
  const before = await keysOf(store, allKeys);
  await put("/new", "");
  const [created] = await keysOf(store, { key: base64("/new") });
  await ask("lease/revoke", { ID: store.lease });
  await until("the end of a leased key", 20_000, async () => {
    return (await keysOf(store, allKeys)).length === before.length || undefined;
  });
  const highest = Math.max(...before.map((each) => Number(each.create_revision)));
  return { before, revisionGrows: Number(created?.create_revision) > highest };
}

/** Writes a key into a store whose zone has another home by now. */
export function writeForwarded(store: Store): Promise<void> {
  return writerAt(doorOf(store)).put("/forwarded", "after the move");
}

function keysOf(store: Store, range: object) {
  return until(`the keys at ${store.address}`, 20_000, async () => {
    return (await askEtcd(doorOf(store), "kv/range", range)).kvs;
  });
}

function doorOf({ address }: Store) {
  return { addressOf: () => address };
}
