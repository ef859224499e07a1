import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Guard } from "../../src/etcd/auth/guard.ts";
import { refusal } from "../../src/etcd/protocol/status.ts";
import { Store } from "../../src/etcd/store/store.ts";
import { RawClient } from "./support/client.ts";
import { type LiveDoors, openDoors } from "./support/live-door.ts";

let live: LiveDoors;
let client: RawClient;

beforeAll(async () => {
  live = await openDoors();
  client = new RawClient(live.doors[0]?.address ?? "");
});
afterAll(async () => {
  client.close();
  await live.close();
});

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const key = base64("/mine/a");

/** Makes a call and returns its error message, or "" on success. */
async function call(name: string, request: object, token = ""): Promise<string> {
  const answer = await client.call(name, request, token);
  return answer.ok ? "" : answer.text;
}

async function answerOf(name: string, request: object, token = "") {
  const answer = await client.call(name, request, token);
  if (!answer.ok) throw new Error(answer.text);
  return answer.message;
}

async function tokenOf(name: string, password: string): Promise<string> {
  const answer = await client.call("Auth/Authenticate", { name, password });
  return answer.ok ? String(answer.message["token"]) : "";
}

test("users do what their roles allow, and nothing else", async () => {
  await call("Auth/UserAdd", { name: "root", password: "secret" });
  expect(await call("Auth/AuthEnable", {})).toBe("etcdserver: root user does not have root role");
  await call("Auth/UserGrantRole", { user: "root", role: "root" });
  await call("Auth/UserAdd", { name: "eve", password: "pw" });
  await call("Auth/RoleAdd", { name: "mine" });
  const perm = { permType: "READWRITE", key: base64("/mine/"), range_end: base64("/mine0") };
  await call("Auth/RoleGrantPermission", { name: "mine", perm });
  await call("Auth/UserGrantRole", { user: "eve", role: "mine" });
  expect(await call("Auth/AuthEnable", {})).toBe("");

  expect(await call("KV/Put", { key })).toBe("etcdserver: user name is empty");
  expect(await call("KV/Put", { key }, "forged.token")).toBe("etcdserver: invalid auth token");
  expect(await tokenOf("eve", "guess")).toBe("");
  const eve = await tokenOf("eve", "pw");
  expect(await call("KV/Put", { key }, eve)).toBe("");
  const other = { key: base64("/mine"), range_end: base64("/minf") };
  expect(await call("KV/Range", other, eve)).toBe("etcdserver: permission denied");
  const txn = { success: [{ request_put: { key: base64("/other") } }] };
  expect(await call("KV/Txn", txn, eve)).toBe("etcdserver: permission denied");
  expect(await call("Auth/UserList", {}, eve)).toBe("etcdserver: permission denied");
  const watch = client.exchange("Watch/Watch", eve);
  watch.send({ create_request: other });
  await expect.poll(() => watch.messages[0]?.["canceled"]).toBe(true);
  watch.close();
  expect(await call("Auth/AuthDisable", {}, await tokenOf("root", "secret"))).toBe("");
  expect(await call("KV/Range", other)).toBe("");
});

const denied = "etcdserver: permission denied";

/** Enables authentication for one test, with a new user who may use the keys under `/NAME/`. */
async function signIn(name: string): Promise<{ root: string; user: string }> {
  await call("Auth/UserAdd", { name: "root", password: "secret" });
  await call("Auth/UserGrantRole", { user: "root", role: "root" });
  await call("Auth/UserAdd", { name, password: "pw" });
  await call("Auth/RoleAdd", { name });
  const perm = { permType: "READWRITE", key: base64(`/${name}/`), range_end: base64(`/${name}0`) };
  await call("Auth/RoleGrantPermission", { name, perm });
  await call("Auth/UserGrantRole", { user: name, role: name });
  await call("Auth/AuthEnable", {});
  const root = await tokenOf("root", "secret");
  onTestFinished(async () => {
    await call("Auth/AuthDisable", {}, root);
  });
  return { root, user: await tokenOf(name, "pw") };
}

test("revoking a lease or listing its keys needs permission for every key", async () => {
  const { root, user } = await signIn("ann");
  await call("Lease/LeaseGrant", { ID: 7, TTL: 60 }, user);
  await call("KV/Put", { key: base64("/ann/a"), lease: 7 }, user);
  await call("KV/Put", { key: base64("/other"), lease: 7 }, root);
  expect(await call("Lease/LeaseTimeToLive", { ID: 7 }, user)).toBe("");
  expect.soft(await call("Lease/LeaseTimeToLive", { ID: 7, keys: true }, user)).toBe(denied);
  expect(await call("Lease/LeaseRevoke", { ID: 7 }, user)).toBe(denied);
  await call("KV/DeleteRange", { key: base64("/other") }, root);
  expect(await call("Lease/LeaseTimeToLive", { ID: 7, keys: true }, user)).toBe("");
  expect(await call("Lease/LeaseRevoke", { ID: 7 }, user)).toBe("");
});

test("locks and elections need permission for the keys under their name", async () => {
  const { root, user } = await signIn("bob");
  const [own, other] = [{ name: base64("/bob") }, { name: base64("/other") }];
  expect(await call("v3electionpb.Election/Campaign", own, user)).toBe("");
  expect(await call("v3electionpb.Election/Leader", own, user)).toBe("");
  expect(await call("v3lockpb.Lock/Lock", { name: base64("/bob/lock") }, user)).toBe("");
  const observer = client.exchange("v3electionpb.Election/Observe", user);
  observer.send(own);
  await expect.poll(() => observer.messages.length).toBe(1);
  observer.close();
  // A grant on the lock's name alone does not cover the waiters' keys under it.
  const perm = { permType: "READWRITE", key: other.name };
  await call("Auth/RoleGrantPermission", { name: "bob", perm }, root);
  expect(await call("v3lockpb.Lock/Lock", other, user)).toBe(denied);
  expect(await call("v3electionpb.Election/Leader", other, user)).toBe(denied);
  expect(await call("v3electionpb.Election/Observe", other, user)).toBe(denied);
});

test.for(["READ", "WRITE"])("%s alone allows no lock or election", async (permType) => {
  const { root, user } = await signIn(permType);
  const name = base64(`/${permType}`);
  const { leader } = await answerOf("v3electionpb.Election/Campaign", { name }, user);
  const perm = { permType, key: base64(`/${permType}/`), range_end: base64(`/${permType}0`) };
  await call("Auth/RoleGrantPermission", { name: permType, perm }, root);
  expect([
    await call("v3electionpb.Election/Proclaim", { leader }, user),
    await call("v3electionpb.Election/Resign", { leader }, user),
    await call("v3electionpb.Election/Campaign", { name: base64(`/${permType}/a`) }, user),
    await call("v3lockpb.Lock/Lock", { name: base64(`/${permType}/b`) }, user),
  ]).toEqual([denied, denied, denied, denied]);
});

test.for([
  ["gil", "v3lockpb.Lock/Lock"],
  ["hal", "v3electionpb.Election/Campaign"],
] as const)("%s leaves the queue of %s on losing a role", async ([who, method]) => {
  const { root, user } = await signIn(who);
  const name = base64(`/${who}/turn`);
  const queue = { key: base64(`/${who}/`), range_end: base64(`/${who}0`) };
  const length = async () => (await answerOf("KV/Range", queue, root))["count"];
  const holder = await answerOf("v3lockpb.Lock/Lock", { name }, root);
  const waiting = call(method, { name }, user);
  await expect.poll(length).toBe("2");
  await call("Auth/RoleAdd", { name: `unused by ${who}` }, root);
  expect(await length()).toBe("2");
  await call("Auth/UserRevokeRole", { name: who, role: who }, root);
  await call("v3lockpb.Lock/Unlock", { key: holder["key"] }, root);
  expect(await waiting).toBe(denied);
  expect(await length()).toBeUndefined();
});

test("a request is checked once, with or without users", async () => {
  using checks = vi.spyOn(Guard.prototype, "check");
  const checksOf = async (token: string): Promise<number> => {
    checks.mockClear();
    for (const name of ["KV/Put", "KV/Range"]) await answerOf(name, { key }, token);
    return checks.mock.calls.length;
  };
  expect(await checksOf("")).toBe(2);
  expect(await checksOf((await signIn("mine")).user)).toBe(2);
});

test("a write waits for the accounts only in a store that has the user root", async () => {
  await call("Auth/UserDelete", { name: "root" });
  using waits = vi.spyOn(Store.prototype, "catchUp");
  await answerOf("KV/Put", { key });
  expect(waits).not.toHaveBeenCalled();
  const { root } = await signIn("ida");
  waits.mockRejectedValueOnce(refusal("timeout"));
  expect(await call("KV/DeleteRange", { key }, root)).toContain("timed out");
  expect(await answerOf("KV/Range", { key }, root)).toMatchObject({ count: "1" });
});

test("a permission that is granted again keeps its place in the role", async () => {
  await call("Auth/RoleAdd", { name: "ordered" });
  const [first, second] = ["/x", "/y"].map((end) => ({ key, range_end: base64(end) }));
  const changed = { ...first, permType: "WRITE" };
  for (const perm of [first, second, changed]) {
    await call("Auth/RoleGrantPermission", { name: "ordered", perm });
  }
  expect(await answerOf("Auth/RoleGet", { role: "ordered" })).toMatchObject({
    perm: [changed, second],
  });
});

test("a token ends when its user changes password or is created again", async () => {
  const { root, user } = await signIn("cat");
  const invalid = "etcdserver: invalid auth token";
  await call("Auth/UserChangePassword", { name: "cat", password: "new" }, root);
  expect.soft(await call("Cluster/MemberList", {}, user)).toBe(invalid);
  const renewed = await tokenOf("cat", "new");
  expect(await call("Cluster/MemberList", {}, renewed)).toBe("");
  await call("Auth/UserDelete", { name: "cat" }, root);
  expect(await call("Auth/UserAdd", { name: "cat", password: "new" }, root)).toBe("");
  expect(await call("Cluster/MemberList", {}, renewed)).toBe(invalid);
});

test("watches and observers end when their user loses a role, and not before", async () => {
  const { root, user } = await signIn("dan");
  const watch = client.exchange("Watch/Watch", user);
  watch.send({ create_request: { key: base64("/dan/a") } });
  await expect.poll(() => watch.messages.length).toBe(1);
  const observed = call("v3electionpb.Election/Observe", { name: base64("/dan/vote") }, user);
  await call("Auth/RoleAdd", { name: "unused" }, root);
  await call("KV/Put", { key: base64("/dan/a") }, user);
  await expect.poll(() => watch.messages.length).toBe(2);
  await call("Auth/UserRevokeRole", { name: "dan", role: "dan" }, root);
  await expect.poll(() => watch.messages[2]?.["cancel_reason"]).toContain(denied);
  expect(await observed).toBe(denied);
  watch.close();
});

test("a token lasts while it is used, and a stream keeps its first token", async () => {
  const { root, user } = await signIn("eli");
  const [idle, streaming] = [await tokenOf("eli", "pw"), await tokenOf("eli", "pw")];
  const watch = client.exchange("Watch/Watch", streaming);
  const own = { key: base64("/eli/a") };
  watch.send({ create_request: own });
  await call("Lease/LeaseGrant", { ID: 8, TTL: 3_000_000 }, user);
  await call("KV/Put", { ...own, lease: 8 }, user);
  const renewals = client.exchange("Lease/LeaseKeepAlive", streaming);
  renewals.send({ ID: 8 });
  await expect.poll(() => watch.messages.length + renewals.messages.length).toBe(3);
  for (let step = 0; step < 10; step += 1) {
    live.moveWallClock(40 * 60_000);
    for (const token of [user, root]) expect(await call("KV/Range", own, token)).toBe("");
  }
  const invalid = "etcdserver: invalid auth token";
  watch.send({ create_request: own });
  renewals.send({ ID: 8 });
  await expect.poll(() => watch.messages.length + renewals.messages.length).toBe(5);
  expect(watch.messages[2]).toEqual({ header: expect.anything(), watch_id: "1", created: true });
  expect(await call("KV/Range", own, idle)).toBe(invalid);
  expect(await call("KV/Range", own, streaming)).toBe(invalid);
  await call("Auth/UserChangePassword", { name: "eli", password: "new" }, root);
  await expect.poll(() => watch.messages[3]?.["cancel_reason"]).toContain(invalid);
  await call("Lease/LeaseRevoke", { ID: 8 }, root);
  for (const stream of [watch, renewals]) stream.close();
});

test("a member that lags judges reads and writes by the accounts of its leader", async () => {
  const three = await openDoors(3);
  const place = three.members.findIndex(({ replica }) => replica.isLeader);
  const [near, far] = [place, (place + 1) % 3].map((at) => {
    return new RawClient(three.doors[at]?.address ?? "");
  }) as [RawClient, RawClient];
  onTestFinished(async () => {
    for (const each of [near, far]) each.close();
    await three.close();
  });
  await near.call("KV/Put", { key });
  await near.call("Auth/UserAdd", { name: "root", password: "secret" });
  await near.call("Auth/UserAdd", { name: "fay", password: "pw" });
  await near.call("Auth/UserGrantRole", { user: "root", role: "root" });
  const nodes = three.members.map((member) => member.place.node);
  three.scene.link([nodes[(place + 1) % 3] ?? ""], nodes, { delayMs: 200 });
  await near.call("Auth/AuthEnable", {});
  const early = await Promise.all(["KV/Range", "KV/Put"].map((name) => far.call(name, { key })));
  expect.soft(early).toMatchObject([{ code: 3 }, { code: 3 }]);
  const login = async (name: string, password: string): Promise<string> => {
    const answer = await far.call("Auth/Authenticate", { name, password });
    return answer.ok ? String(answer.message["token"]) : "";
  };
  const [root, fay] = [await login("root", "secret"), await login("fay", "pw")];
  await near.call("Auth/UserGrantRole", { user: "fay", role: "root" }, root);
  expect.soft(await far.call("KV/Range", { key }, fay)).toMatchObject({ ok: true });
  await near.call("Auth/UserRevokeRole", { name: "fay", role: "root" }, root);
  const watch = far.exchange("Watch/Watch", fay);
  watch.send({ create_request: { key } });
  const later = near.call("KV/Put", { key }, root);
  const refused = await Promise.all([
    far.call("KV/Put", { key }, fay),
    far.call("KV/DeleteRange", { key }, fay),
    far.call("KV/Txn", { success: [{ request_put: { key } }] }, fay),
    far.call("KV/Compact", { revision: 2 }, fay),
    far.call("v3lockpb.Lock/Unlock", { key }, fay),
    far.call("KV/Range", { key }, fay),
    far.call("KV/Txn", { success: [{ request_range: { key } }] }, fay),
    far.call("v3electionpb.Election/Leader", { name: base64("/mine") }, fay),
    far.call("Auth/UserList", {}, fay),
    far.call("Auth/RoleAdd", { name: "late" }, fay),
  ]);
  expect(refused.map((answer) => !answer.ok && answer.text)).toEqual(refused.map(() => denied));
  expect(await later).toMatchObject({ ok: true });
  await expect.poll(() => watch.messages.at(-1)?.["cancel_reason"]).toContain(denied);
  expect(watch.messages.filter(({ events }) => events)).toEqual([]);
});

test("no change of a password lets the empty password in", async () => {
  const { root, user } = await signIn("ann");
  const change = (request: object) => call("Auth/UserChangePassword", request, root);
  const hashedPassword = base64(`$2a$04$${"a".repeat(53)}`);
  expect(await change({ name: "ann", hashedPassword })).toContain("hashedPassword");
  expect(await call("Auth/UserAdd", { name: "bob", hashedPassword }, root)).toContain("hashedP");
  expect([await tokenOf("ann", ""), await tokenOf("bob", "")]).toEqual(["", ""]);

  expect(await change({ name: "ann", password: "" })).toBe("");
  expect([await tokenOf("ann", ""), await tokenOf("ann", "pw")]).toEqual(["", ""]);
  expect(await call("KV/Range", { key }, user)).toBe("etcdserver: invalid auth token");
  await change({ name: "ann", password: "again" });
  expect(await tokenOf("ann", "again")).not.toBe("");

  await call("Auth/UserAdd", { name: "certified", options: { no_password: true } }, root);
  await change({ name: "certified", password: "pw" });
  expect(await tokenOf("certified", "pw")).toBe("");
});
