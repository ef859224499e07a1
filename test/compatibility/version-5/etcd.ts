/** The keys, leases, old revisions and users that etcd's clients keep in stores. */
import { type Answer, Gateway } from "../../system/stores/gateway.ts";
import { until } from "../../system/support/condition.ts";
import { askEtcd, base64, watch } from "../version-2/doors.ts";
import { firstRevision, writeHistory } from "../version-3/etcd.ts";
import { changeStore, readStore, writeStore } from "../version-4/etcd.ts";
import type { Store } from "./small-platform.ts";

/** Stores are isolated, so all use the same lease id. */
const lease = "5005";
const doorOf = ({ address }: Store) => ({ addressOf: () => address });

/** Writes a partly compacted history, further keys, and a lease with a key. */
export async function writeKeys(store: Store): Promise<void> {
  await readLatest(store);
  await writeHistory(doorOf(store));
  await writeStore({ ...store, lease });
}

/** Writes the revisions that a moved store has from its new home. */
export async function writeLater({ address, name }: Store): Promise<void> {
  for (const turn of [1, 2, 3]) await new Gateway(address).put("/later/key", `${name} ${turn}`);
}

/** Waits until the door serves, and returns all keys with their revisions. */
export function readLatest({ address, name }: Store): Promise<object> {
  return until(`the keys of ${name}`, 20_000, () => new Gateway(address).list("/"));
}

/** Reads the keys, the leases and the old revisions, and replays the history. */
export async function readKeys(store: Store): Promise<object> {
  const [door, gateway] = [doorOf(store), new Gateway(store.address)];
  const stored = await readStore({ ...store, lease });
  const first = await firstRevision(door);
  const revisions = [1, 2, 3, 4, 5].map((step) =>
    askEtcd(door, "kv/range", { key: base64("/history"), revision: first + step }),
  );
  const [later] = await gateway.list("/later/");
  return {
    ...stored,
    revisions: await Promise.all(revisions),
    leases: await gateway.leases(),
    later: await gateway.list("/later/", { revision: later?.create_revision }),
    laterHistory: await watch(door, { key: later?.key, start_revision: later?.create_revision }, 3),
  };
}

/** Creates a key, then revokes the lease and waits until its key is gone. */
export function changeKeys(store: Store): Promise<object> {
  return changeStore({ ...store, lease });
}

/** Adds root and a user that may read one key, and enables authentication. */
export async function writeUsers(store: Store): Promise<void> {
  const gateway = new Gateway(store.address);
  await readLatest(store);
  for (const key of ["/granted", "/hidden"]) await gateway.put(key, store.name);
  await gateway.must("auth/role/add", { name: "reader" });
  const perm = { permType: "READ", key: base64("/granted") };
  await gateway.must("auth/role/grant", { name: "reader", perm });
  for (const [user, role] of Object.entries({ root: "root", ann: "reader" })) {
    await gateway.must("auth/user/add", { name: user, password: `${user} of ${store.name}` });
    await gateway.must("auth/user/grant", { user, role });
  }
  await gateway.must("auth/enable");
}

/** What the store permits to each user, and to a caller without a login. */
export async function tryUsers(store: Store): Promise<object> {
  const gateway = new Gateway(store.address);
  const logIn = async (name: string) => {
    const { token } = await until(`the login of ${name}`, 20_000, () =>
      gateway.must("auth/authenticate", { name, password: `${name} of ${store.name}` }),
    );
    return async (method: string, request: object = {}): Promise<Answer> => {
      const response = await fetch(`http://${store.address}/v3/${method}`, {
        method: "POST",
        headers: { authorization: token as string },
        body: JSON.stringify(request),
        signal: AbortSignal.timeout(120_000),
      });
      return (await response.json()) as Answer;
    };
  };
  const [root, ann] = [await logIn("root"), await logIn("ann")];
  const [granted, hidden] = [{ key: base64("/granted") }, { key: base64("/hidden") }];
  const guess = { name: "ann", password: "guess" };
  return {
    users: (await root("auth/user/list"))["users"],
    role: (await root("auth/role/get", { role: "reader" }))["perm"],
    granted: (await ann("kv/range", granted)).kvs,
    hidden: (await ann("kv/range", hidden)).message,
    written: (await ann("kv/put", granted)).message,
    anonymous: (await gateway.call("kv/range", granted)).message,
    wrongPassword: (await gateway.call("auth/authenticate", guess)).message,
  };
}
