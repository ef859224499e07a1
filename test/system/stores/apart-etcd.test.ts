/** Makes every call of etcd at two stores of one node, and at two real servers. */
import { connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";

import { buildControl, control, startEtcd } from "../backends/real-etcd.ts";
import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { type Message, methods, openCall } from "./grpc-client.ts";
import { Observations, type Pair, startStores } from "./pairs.ts";

const all = { key: "\0", range_end: "\0" };
/** Calls that a door refuses by design, and the reason that it gives. */
const refusals = [
  ["MemberAdd", "use `meridian member`"],
  ["MemberUpdate", "use `meridian member`"],
  ["MemberPromote", "use `meridian member`"],
  ["MemberRemove", "use `meridian member`"],
  ["Downgrade", "use `meridian fleet upgrade`"],
  ["Alarm", "a node raises its own"],
] as const;
/** Fields that describe the server's clock, files or address, and not what clients did. */
const unsteady = /^(header|TTL|token|hash.*|compact_revision|.*URLs|authRevision)$/;

function serverAt(letter: string, address: string, seen: Observations) {
  const session = connect(`http://${address}`).on("error", () => undefined);
  onTestFinished(() => session.destroy());
  const open = (name: string, token = server.token) => {
    seen.used.add(name);
    return openCall(session, name, token);
  };
  const ask = (name: string, request: object = {}, token?: string) => {
    const call = open(name, token);
    call.send(request);
    return call.end();
  };
  const note = (what: string, value: unknown) => {
    const text = JSON.stringify(value, (key, it: unknown) => (unsteady.test(key) ? undefined : it));
    seen.note(`${letter} ${what}`, JSON.parse(text));
  };
  /** Makes a call, and notes its answer. */
  const see = async (name: string, request: object = {}, token?: string) => {
    const [answer = {}] = await ask(name, request, token);
    const { members, leases } = answer as Record<string, { ID: string }[] | undefined>;
    note(name, (members ?? leases)?.map(({ ID }) => seen.names.get(ID) ?? ID).sort() ?? answer);
    return answer;
  };
  const server = Object.assign(see, { letter, open, ask, note, token: "" as string });
  return server;
}

type Server = ReturnType<typeof serverAt>;
type Scene = { a: Server; b: Server; seen: Observations; isStore: boolean };
const headerOf = ({ header }: Message = {}) => header as Record<string, string>;

async function keysAndHistory({ a, b, isStore }: Scene): Promise<void> {
  using ofA = a.open("Watch");
  using ofB = b.open("Watch");
  for (const watch of [ofA, ofB]) watch.send({ create_request: { ...all, watch_id: 5 } });
  ofA.send({ create_request: { key: "/end", watch_id: 6 } });
  await Promise.all([ofA.upTo('"6"'), ofB.upTo('"5"')]);
  ofB.send({ cancel_request: { watch_id: 6 } });
  const { revision } = headerOf(await a("Put", { key: "/k", value: "first" }));
  await a("Put", { key: "/k", value: "secret-of-A" });
  for (const key of ["/k", "2/k", "/../team2/k", "../team2/k", "/stores/team2/k", "/%!accounts"]) {
    const success = [{ request_delete_range: { key, prev_kv: true } }];
    await b("Txn", { compare: [{ key, result: "GREATER", version: 0 }], success });
    await b("Put", { key, value: "gone", prev_kv: true });
  }
  await b("DeleteRange", { ...all, prev_kv: true });
  const last = headerOf(await b("Put", { key: "/end", value: "secret-of-B" })).revision;
  using replay = b.open("Watch");
  replay.send({ create_request: { ...all, start_revision: "1" } });
  const eventsOf = (messages: Message[]) => messages.flatMap(({ events }) => events ?? []);
  for (const watch of [ofB, replay]) b.note("events", eventsOf(await watch.upTo("secret-of-B")));
  ofB.send({ cancel_request: { watch_id: 5 } });
  await ofB.upTo("canceled");
  await b("Compact", { revision: last, physical: true });
  for (const server of [a, b]) await server("Range", { ...all, revision });
  await a("Put", { key: "/end", value: "last" });
  await until("both watches fire", 5_000, async () => eventsOf(await ofA.upTo("last"))[3]);
  a.note("events", eventsOf(await ofA.upTo("last")));
  await a("Compact", { revision });
  // etcd 3.6 lacks RangeStream, whose answer is that of Range.
  const [page] = await b.ask(isStore ? "RangeStream" : "Range", all);
  b.note("RangeStream", page?.["range_response"] ?? page);
}

async function leases({ a, b, seen }: Scene): Promise<void> {
  const granted = String((await a("LeaseGrant", { TTL: 600 }))["ID"]);
  seen.names.set(granted, "lease of A");
  for (const ID of [7, -7]) await a("LeaseGrant", { ID, TTL: 600 });
  for (const ID of [granted, 7, -7]) {
    await a("Put", { key: `/leased/${ID === granted ? "granted" : ID}`, lease: ID });
    for (const isOwn of [false, true]) {
      if (isOwn) await b("LeaseGrant", { ID, TTL: 300 });
      await b("Put", { key: "/taken", lease: ID });
      await b("LeaseTimeToLive", { ID, keys: true });
      b.note("LeaseKeepAlive", (await b.ask("LeaseKeepAlive", { ID }))[0]?.["TTL"] ?? "unknown");
      await b("LeaseRevoke", { ID });
      await a("LeaseTimeToLive", { ID, keys: true });
    }
  }
  for (const [server, TTL] of [
    [b, 600],
    [a, 2],
  ] as const) {
    await server("LeaseGrant", { ID: 8, TTL });
    await server.ask("Put", { key: "/brief", lease: 8 });
  }
  await until("A's lease ends while B renews the same id", 10_000, async () => {
    await b.ask("LeaseKeepAlive", { ID: 8 });
    return (await a.ask("Range", { key: "/brief" }))[0]?.["kvs"] ? undefined : true;
  });
}

async function locksAndElections({ a, b }: Scene): Promise<void> {
  const [lock, election] = [
    { name: "/lock", lease: 7 },
    { name: "/vote", lease: 7 },
  ];
  const { key } = await a("Lock", lock);
  const { leader } = await a("Campaign", { ...election, value: "ann" });
  using ofA = a.open("Observe");
  using ofB = b.open("Observe");
  for (const observer of [ofA, ofB]) observer.send(election);
  for (const observer of [ofA, ofB]) observer.end().catch(() => undefined);
  await ofA.upTo("ann");
  for (const name of ["Lock", "Campaign", "Leader"]) await b(name, election);
  for (const name of ["Proclaim", "Resign"]) await b(name, { leader, value: "forged" });
  await b("LeaseGrant", { ID: 7, TTL: 600 });
  await b("Lock", lock);
  await b("Unlock", { key });
  const own = await b("Campaign", { ...election, value: "bob" });
  b.note("Observe", await ofB.upTo("bob"));
  await b("Resign", own);
  await a("Proclaim", { leader, value: "still" });
  a.note("Observe", await ofA.upTo("still"));
}

async function accounts({ a, b }: Scene): Promise<void> {
  const [root, user] = [
    { name: "root", password: "same" },
    { name: "user-of-A", password: "a" },
  ];
  const [role, perm] = ["role-of-A", { permType: "READWRITE", key: "/k" }];
  const setUp = [
    ["UserAdd", user],
    ["RoleAdd", { name: role }],
    ["RoleGrantPermission", { name: role, perm }],
    ["UserGrantRole", { user: user.name, role }],
  ] as const;
  const reads = ["UserGet", "RoleGet", "Authenticate"];
  const undoing = ["UserChangePassword", "RoleRevokePermission", "UserRevokeRole", "RoleDelete"];
  const ids = { name: user.name, role, key: "/k" };
  for (const [name, request] of setUp) await a(name, request);
  for (const server of [a, b]) {
    await server("UserAdd", root);
    await server("RoleAdd", { name: "root" });
    await server("UserGrantRole", { user: "root", role: "root" });
    await server("AuthEnable");
    await b("Range", { key: "/k" });
    server.token = String((await server("Authenticate", root))["token"]);
  }
  const token = String((await a("Authenticate", user))["token"]);
  for (const hasSameNames of [false, true]) {
    for (const [name, request] of setUp.slice(hasSameNames ? 0 : 2)) await b(name, request);
    for (const name of reads) await b(name, { ...ids, password: "a" });
    // A real server waits for the log index in a token, so B must have written more than A.
    for (let count = 0; count < 20; count += 1) await b.ask("Put", { key: "/k" });
    for (const foreign of [token, a.token]) await b("Range", { key: "/k" }, foreign);
    for (const name of [...undoing, "UserDelete"]) await b(name, { ...ids, password: "b" });
  }
  await b("AuthDisable");
  b.token = "";
  for (const each of [token, ""]) await a("Range", { key: "/k" }, each);
  for (const name of reads) await a(name, { ...ids, password: "a" });
}

async function maintenance({ a, b, seen, isStore }: Scene): Promise<void> {
  const [ofA, ofB] = [headerOf(await a("Range", all)), headerOf(await b("Range", all))];
  a.note(
    "ids are shared",
    ["cluster_id", "member_id"].map((id) => ofA[id] === ofB[id]),
  );
  const ID = ofA["member_id"];
  for (const targetID of [ID, ofB["member_id"]]) await b("MoveLeader", { targetID });
  const hashOfA = async () => (await a.ask("HashKV"))[0]?.["hash"];
  const before = [await hashOfA(), (await a.ask("Hash"))[0]?.["hash"]];
  for (const [name, reason] of isStore ? refusals : []) {
    const request = { ID, memberID: ID, action: 1, alarm: "NOSPACE", version: "3.5" };
    expect((await b.ask(name, request))[0]?.["error"]).toContain(reason);
  }
  for (const server of [a, b]) {
    const file = (await server.ask("Snapshot")).map(({ blob }) => blob).join("");
    server.note(
      "Snapshot",
      ["secret-of-A", "secret-of-B"].filter((it) => file.includes(it)),
    );
  }
  await b("Defragment");
  const full = await until("B is full", 10_000, async () => {
    return (await b.ask("Put", { key: `/${Math.random()}`, value: "x".repeat(2e5) }))[0]?.["error"];
  });
  b.note("full", full);
  const after = [await hashOfA(), (await a.ask("Hash"))[0]?.["hash"]];
  a.note(
    "hashes stay",
    after.map((hash, at) => hash !== undefined && hash === before[at]),
  );
  await a("Alarm", { action: "DEACTIVATE", memberID: ofB["member_id"], alarm: "NOSPACE" });
  await a("Put", { key: "/room", value: "left" });
  for (const server of [a, b]) {
    const [{ dbSize, errors = [], leader } = {}] = await server.ask("Status");
    server.note("Status", [
      Number(dbSize) > 5e5,
      (errors as []).length,
      seen.names.get(String(leader)),
    ]);
    await server("Alarm");
  }
  await b.ask("DeleteRange", { key: "/0.", range_end: "/0/" });
}

async function observe(pair: Pair, isStore: boolean): Promise<Observations> {
  const seen = new Observations();
  const [a, b] = [serverAt("A", pair[0], seen), serverAt("B", pair[1], seen)];
  for (const { ask, letter } of [a, b])
    seen.names.set(headerOf((await ask("Status"))[0])["member_id"] ?? "", `member of ${letter}`);
  const state = [
    "Range",
    "LeaseLeases",
    "UserList",
    "RoleList",
    "AuthStatus",
    "MemberList",
    "Check",
  ];
  for (const part of [keysAndHistory, leases, locksAndElections, accounts, maintenance]) {
    await part({ a, b, seen, isStore });
    for (const server of [a, b]) for (const name of state) await server(name, all);
  }
  return seen;
}

test("two etcd stores are as far apart as two servers, in every call", async (context) => {
  context.skip(!succeeds(control, "--version"), `needs etcd 3.6: ${buildControl}`);
  await using platform = await startStores("etcd");
  const start = (more = {}) =>
    startEtcd(platform.scratch, { program: control, settings: { "bcrypt-cost": "4", ...more } });
  const servers = [await start(), await start({ "quota-backend-bytes": `${2 ** 20}` })] as const;
  const [real, stores] = await Promise.all([observe(servers, false), observe(platform.pair, true)]);
  expect(stores.normalised()).toEqual(real.normalised());
  expect(stores.used).toEqual(new Set(methods.keys()));
}, 180_000);
