/** An etcd door in a node's file keeps tenants out of a private store, wherever its root is. */
import { EtcdService, nodeOf } from "@meridian/doors/simulation";
import { expect, test } from "vitest";
import { EtcdClient } from "../doors/etcd-client.ts";
import { a } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";
const key = Buffer.from("/app/password");
const value = Buffer.from("of team B");
const denied = "permission denied";

async function withStore(settings: object = { allow: ["team-b"] }) {
  const made = await storeStage();
  const { stage, done } = made;
  const { id } = await made.create("s", settings);
  const member = stage.group(a).leader!;
  /** Connects a team to a door of the node's file or, with `storeId`, to the store's own. */
  const connect = (team: string, at: string, storeId?: string) => {
    const node = { ...nodeOf(member), clock: member.clock, random: stage.scene.random };
    const parts = { ...node, root: at, storeId, progressMs: 600_000 };
    const client = new EtcdClient(new EtcdService(parts, parts).handlers, false);
    client.identities = team === "" ? [] : [`meridian://shop/any/client/${team}`];
    const call = (method: string, request: object) => done(client.call(method, request));
    const watch = (request: object): readonly string[] => {
      const seen: string[] = [];
      const note: Parameters<EtcdClient["stream"]>[1] = (answer) => {
        seen.push(...answer.events.map(({ kv }) => String(kv.value)));
        if (answer.canceled) seen.push("canceled");
      };
      client.stream("Watch/Watch", note, () => seen.push("ended"))({ create_request: request });
      return seen;
    };
    return { call, watch };
  };
  const own = connect("", root, id);
  await own.call("Lease/LeaseGrant", { ID: 7, TTL: 600 });
  const { header } = await own.call("KV/Put", { key, value });
  return { ...made, connect, own, revision: Number(header.revision) };
}

test.for([root, `${root}/app`])("at %s, another team's calls are all refused", async (at) => {
  const { connect, own, revision } = await withStore();
  const all = { key: Buffer.of(0), range_end: Buffer.of(0) };
  const calls = {
    "KV/Range": all,
    "KV/Put": { key },
    "KV/DeleteRange": all,
    "KV/Txn": {},
    "KV/Compact": { revision },
    "Lease/LeaseGrant": { TTL: 600 },
    "Lease/LeaseRevoke": { ID: 7 },
    "Lease/LeaseTimeToLive": { ID: 7 },
    "Lease/LeaseLeases": {},
    "Auth/UserAdd": { name: "root", password: "of team A" },
    "Auth/UserList": {},
    "Auth/Authenticate": { name: "root", password: "a guess" },
    "Maintenance/Status": {},
    "Maintenance/HashKV": {},
  };
  for (const team of ["team-a", ""]) {
    const { call } = connect(team, at);
    for (const [method, request] of Object.entries(calls))
      await expect(call(method, request), `${method} of "${team}"`).rejects.toThrow(denied);
  }
  expect((await own.call("KV/Range", { key })).kvs).toMatchObject([{ value }]);
});

test("the store's own team is served at its root", async () => {
  const { connect } = await withStore();
  const { call } = connect("team-b", root);
  expect((await call("KV/Range", { key })).kvs).toMatchObject([{ value }]);
  expect((await call("Lease/LeaseLeases", {})).leases).toEqual([{ ID: "7" }]);
});

test("a store that becomes private, and is then removed, closes a door that was open", async () => {
  const { connect, own, set, remove, run } = await withStore({});
  const { call, watch } = connect("team-a", root);
  const seen = watch({ key });
  expect((await call("KV/Range", { key })).kvs).toHaveLength(1);
  await set("s", { allow: ["team-b"] });
  await own.call("KV/Put", { key, value });
  await run(1_000);
  expect(seen).toEqual(["canceled"]);
  await remove("s", false);
  await expect(call("KV/Range", { key })).rejects.toThrow(denied);
});

test.for([
  [root, key],
  ["/stores", Buffer.from(`/s${String(key)}`)],
] as const)("at %s, the history of a deleted private store stays closed", async ([at, key]) => {
  const { connect, remove, run, revision } = await withStore();
  const { call, watch } = connect("team-a", at);
  await remove("s", true);
  await run(2_000);
  await expect(call("KV/Range", { key, revision })).rejects.toThrow("compacted");
  const seen = watch({ key, start_revision: revision });
  await run(1_000);
  expect(seen).toEqual(["canceled"]);
});
