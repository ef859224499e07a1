import { randomBytes } from "node:crypto";
import { type ClientHttp2Session, connect, type SecureClientSessionOptions } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import { withRecipes } from "@meridian/calls";
import { Scene } from "@meridian/replica/harness";
import { sessionNonceBytes, sessionString, withOperatorRules } from "@meridian/serving";
import {
  type Identity,
  managementMethods,
  serve,
  type Server,
  type Tls,
} from "@meridian/transport";
import * as wire from "@meridian/wire";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createAuthority, issueCertificate } from "../src/index.ts";

const path = "/global/a";
const data = Buffer.from("x");

/** Callers by their role on the platform. `none` presents no certificate. */
const callers = {
  none: undefined,
  client: {},
  reader: { name: "reader" },
  writer: { name: "writer" },
  owner: { name: "owner" },
  "other region": { name: "owner", region: "us" },
  admin: { name: "ann", role: "admin" },
  dismissed: { name: "gone", role: "admin" },
  "other platform": { name: "owner", platform: "bank" },
} as const satisfies Record<string, Partial<Identity> | undefined>;

type Caller = keyof typeof callers;

const rules = {
  version: 1,
  // The region of the callers has no node here.
  forced: true,
  roles: {
    reader: [{ prefix: path, verbs: ["read", "list", "watch"] }],
    writer: [{ prefix: path, verbs: ["write", "create", "delete"] }],
    owner: [
      {
        prefix: path,
        verbs: ["read", "list", "watch", "write", "create", "delete"],
        regions: ["eu"],
      },
    ],
    admin: [
      { prefix: "/", verbs: ["read", "list", "write", "create", "delete", "watch", "admin"] },
    ],
  },
  bindings: [
    ...["reader", "writer", "owner"].map((role) => ({
      role,
      to: [`meridian://*/*/client/${role}`],
    })),
    { role: "admin", to: ["meridian://shop/*/admin/ann"] },
  ],
};

/** A call, and the callers that may make it. All others must be rejected. */
interface Row {
  readonly request?: object;
  readonly may: readonly Caller[];
}

const readers: readonly Caller[] = ["reader", "owner", "admin"];
const writers: readonly Caller[] = ["writer", "owner", "admin"];
const members: readonly Caller[] = [...readers, "client", "writer", "other region", "dismissed"];
const admins: readonly Caller[] = ["admin"];
const version = 77;
const hello = { knowsGroups: true, sessionId: 0, region: "eu" };
const session = {
  knowsGroups: true,
  secret: Buffer.alloc(16, 1),
  timeoutMs: 60_000,
  create: true,
  region: "eu",
};
const operations = [{ check: { path, version: -1 } }, { set: { path, data, version: -1 } }];
const plainSession = sessionString(Buffer.alloc(sessionNonceBytes, 1), path);
const contending = { request: { path, session: plainSession }, may: readers };

/** Every method of the platform. A variant of a call has a suffix after the method name. */
const rows: Readonly<Record<string, Row>> = {
  "Coordination/Session": { request: { hello }, may: members },
  "Coordination/Session get": { request: inSession({ get: { path } }), may: readers },
  "Coordination/Session watch": { request: inSession({ watch: { path } }), may: readers },
  "Coordination/Session set": {
    request: inSession({ set: { path, data, version } }),
    may: writers,
  },
  "Coordination/Session multi": {
    request: inSession({ multi: { operations } }),
    may: ["owner", "admin"],
  },
  "Coordination/Execute": { request: { request: { get: { path } } }, may: readers },
  "Coordination/Create": { request: { create: { path: `${path}/new` } }, may: writers },
  "Coordination/Get": { request: { get: { path } }, may: readers },
  "Coordination/Exists": { request: { exists: { path } }, may: readers },
  "Coordination/Children": { request: { children: { path } }, may: readers },
  "Coordination/Set": { request: { set: { path, data, version } }, may: writers },
  "Coordination/Delete": { request: { delete: { path, version } }, may: writers },
  "Coordination/Multi": { request: { multi: { operations } }, may: ["owner", "admin"] },
  "Coordination/Sync": { request: { sync: { path } }, may: members },
  "Coordination/Watch": { request: { watch: { path } }, may: readers },
  "Changes/Follow": {
    request: { open: { prefixes: [path] }, creditBytes: 1_000_000, sentAtMs: 1 },
    may: readers,
  },
  "Changes/Follow as a node does": {
    request: { open: { prefixes: [path], unpacks: true }, creditBytes: 1_000_000, sentAtMs: 1 },
    may: readers,
  },
  "Coordination/Get as own work of the platform": {
    request: { get: { path }, ownWork: true },
    may: readers,
  },
  ...rowsOf("Peer", [], ["Connect", "Pulse", "InstallSnapshot", "Meet", "Refound", "Relay"]),
  ...rowsOf("Peer", [], ["Forward", "ForwardWatch"]),
  "Detour/Call": { request: detour("Admin/Status"), may: members },
  "Detour/Call to a method of operators": { request: detour("Admin/Sessions"), may: [] },
  "Detour/Call to a method of nodes": { request: detour("Peer/Forward"), may: [] },
  "Detour/Call for another caller": {
    request: detour("Admin/Status", { identities: ["super:node"] }),
    may: [],
  },
  "Detour/Open": { request: detour("Peer/Connect"), may: [] },
  "Detour/Open for another caller": {
    request: detour("Coordination/Session", { identities: ["super:node"] }),
    may: [],
  },
  "Recipes/OpenSession": { request: { path }, may: members },
  "Recipes/KeepAlive": { request: { session: plainSession }, may: members },
  "Recipes/CloseSession": { request: { session: plainSession }, may: members },
  "Recipes/Lock": contending,
  "Recipes/Unlock": contending,
  "Recipes/Campaign": contending,
  "Recipes/Resign": contending,
  "Recipes/Leader": { request: { path }, may: readers },
  "Recipes/Add": { request: { path: `${path}/count`, amount: 1 }, may: ["owner", "admin"] },
  "Recipes/GetCounter": { request: { path }, may: readers },
  ...rowsOf("Admin", members, ["Status", "Topology", "Quotas", "Zones", "Members", "Usage"]),
  ...rowsOf("Admin", admins, [
    "TransferLeadership",
    "EndSession",
    "ChangeMembers",
    "HoldLeadership",
    "ChangeAuthority",
    "RaiseRevisions",
    "RetireKey",
    "StandForElection",
    "FinalizeUpgrade",
    "ForcePromote",
    "NoteEvent",
    "Audit",
    "Diagnostics",
    "SetLogLevel",
    "Sessions",
    "Doors",
    "Stores",
    "MeasureStore",
    "CreateStore",
    "RemoveStore",
    "PlanStoreRemoval",
    "SetStore",
    "WorkOnStore",
    "Events",
  ]),
  "Admin/RestoreStore": { request: { name: "a", id: "a" }, may: admins },
  "Admin/ReportBackup": { request: { cluster: "global" }, may: admins },
  "Admin/ForgetBackup": { request: { cluster: "global" }, may: admins },
  // These calls access the tree as the caller, so the access rules apply.
  ...rowsOf(
    "Admin",
    [...admins, "dismissed"],
    [
      "PlanZone",
      "PutZone",
      "RemoveZone",
      "MoveZone",
      "AddRegion",
      "RemoveRegion",
      "AddGroup",
      "RemoveGroup",
    ],
  ),
  // These do too, and any client could take their steps by itself.
  ...rowsOf("Admin", members, ["ListQuotas", "SetQuota", "RemoveQuota", "ListRevocations"]),
  ...rowsOf("Admin", members, ["GetAccessRules", "GrantAccess", "RevokeAccess", "TestAccess"]),
  ...rowsOf("Admin", members, ["AuditWrites", "ListHomes", "GetHome", "CreateHome", "MoveHome"]),
  ...rowsOf("Admin", members, ["ListJournal", "RestoreJournalEntry", "ListProvisionalWrites"]),
  ...rowsOf("Admin", [...admins, "dismissed"], ["RevokeCertificate", "ReinstateCertificate"]),
  ...rowsOf("Admin", admins, ["IssueToken", "ListTokens", "RevokeToken", "FollowEvents"]),
  ...rowsOf("Admin", members, ["PlatformStatus"]),
  ...rowsOf(
    "LocalPlatform",
    [...admins, "dismissed"],
    ["Inspect", "Kill", "Restart", "Partition", "Heal", "Delay"],
  ),
  // Load balancers call this service, and it reveals no data.
  ...rowsOf("Health", [...members, "other platform"], ["Check", "List", "Watch"]),
};

/** Builds rows for calls that allow the same callers, and whose requests need only names. */
function rowsOf(service: string, may: readonly Caller[], names: readonly string[]): typeof rows {
  const request = {
    key: "a",
    name: "a",
    region: "a",
    group: "a",
    target: "a",
    root: "/a",
    prefix: "/a",
    ...(service === "Admin" && { path, directory: path, id: "a", identity: "a", verb: "read" }),
  };
  return Object.fromEntries(names.map((name) => [`${service}/${name}`, { may, request }]));
}

function detour(method: string, caller?: object): object {
  return { opening: { cluster: "global", path: `/meridian.v1.${method}`, caller } };
}

/** Wraps a request for a session stream, in a new session. */
function inSession(request: object): object {
  const isRead = "get" in request || "watch" in request;
  return {
    hello: isRead ? hello : session,
    requests: [{ ...request, id: 1, sequence: isRead ? 0 : 1 }],
  };
}

interface AnyMethod extends wire.Method<unknown, unknown> {
  readonly request: wire.Codec<unknown>;
}

const methods = new Map<string, AnyMethod>(
  Object.entries(wire)
    .filter(([name]) => name.endsWith("Service"))
    .flatMap(([, service]) => Object.values(service as Record<string, AnyMethod>))
    .map((method) => [method.path.slice(method.path.lastIndexOf(".") + 1), method]),
);

/** The error that a caller gets, or "" if the call reached the handler, whatever its result. */
type Verdict = "" | "PERMISSION_DENIED" | "UNAUTHENTICATED";

const refusals: Readonly<Record<string, Verdict>> = {
  "7": "PERMISSION_DENIED",
  "16": "UNAUTHENTICATED",
};

let server: Server;
let stop: () => Promise<unknown>;
const shown = new Map<Caller, SecureClientSessionOptions>();
const connections = new Map<string, ClientHttp2Session>();

/**
 * A caller's connection. Without a certificate the server closes it, so each call needs a new one.
 */
function connectionFor(row: string, caller: Caller): ClientHttp2Session {
  const name = caller === "none" ? row : caller;
  const known = connections.get(name);
  if (known !== undefined) return known;
  const connection = connect(`https://${server.address}`, shown.get(caller));
  connection.on("error", () => undefined);
  connections.set(name, connection);
  return connection;
}

beforeAll(async () => {
  const validity = { from: new Date(), days: 1 };
  const authority = await createAuthority("shop", validity);
  const issue = async (identity: Partial<Identity>) => {
    const whole = { platform: "shop", region: "eu", role: "client", name: "web", ...identity };
    const subject = { identity: whole as Identity, hosts: ["127.0.0.1"] };
    return await issueCertificate(authority, subject, validity);
  };
  const own = await issue({ role: "node", name: "n1" });
  const tls: Tls = {
    authority: Buffer.from(authority.certificate),
    certificate: Buffer.from(own.certificate),
    key: Buffer.from(own.key),
  };
  const { services, end } = await openNode();
  const relay = () => ({ onFrame: () => {}, onClose: () => {} });
  const forwarded = { execute: () => ({ response: {} }), watch: relay };
  const coordination = services.coordination && { ...services.coordination, forwarded };
  const through = () => Promise.reject(new Error("every row ends at this node"));
  const detours = { cluster: "global", mayPass: () => true, through };
  server = await serve({ ...services, coordination, relay, detours, listen: "127.0.0.1:0", tls });
  for (const [caller, identity] of Object.entries(callers)) {
    const pair = identity === undefined ? undefined : await issue(identity);
    const options = { ca: authority.certificate, cert: pair?.certificate, key: pair?.key };
    shown.set(caller as Caller, options);
  }
  stop = async () => {
    for (const connection of connections.values()) connection.destroy();
    await server.close();
    await end();
  };
});
afterAll(() => stop());

const management = Object.fromEntries(managementMethods.map((name) => [name, () => ({})]));
const overview = { status: () => ({}), events: () => [{}] };
const debug = { diagnostics: () => ({}), setLogLevel: () => ({}) };
const stubs = { management, overview, debug };

const nothing = () => ({});
const stores = {
  list: nothing,
  measure: nothing,
  create: nothing,
  remove: nothing,
  planRemoval: nothing,
  set: nothing,
  restore: nothing,
  work: nothing,
};

/** A single-member node with the access rules, whose clock runs in real time. */
async function openNode() {
  const plan = { cluster: "global", voters: 1 };
  const scene = new Scene(1, [plan]);
  const member = await (await scene.group(plan)).led();
  const means = { node: member, clock: scene.clock, randomBytes, log: { warn: () => {} } };
  const services = withRecipes(member.services(), means);
  const { coordination, admin } = services;
  if (coordination === undefined) throw new Error("the member serves no clients");
  let isOpen = true;
  const running = (async () => {
    for (; isOpen; await pause(1)) await scene.run(5);
  })();
  const signal = new AbortController().signal;
  const root = { address: "", identities: ["super:test"], signal, deadlineMs: 5_000 };
  const table = Buffer.from(JSON.stringify(rules));
  for (const create of [
    { path, data },
    { path: `${path}/count`, data: Buffer.from("0") },
    { path: "/meridian/access", data: table },
  ]) {
    const request = wire.Request.decode(wire.Request.encode({ create }));
    const { response } = await coordination.execute(request, root);
    expect(response.error).toBeUndefined();
  }
  const platform = {
    inspect: nothing,
    kill: nothing,
    restart: nothing,
    partition: nothing,
    heal: nothing,
    delay: nothing,
  };
  const events = { list: nothing, note: nothing };
  const end = async (): Promise<void> => {
    isOpen = false;
    await running;
    member.stop();
  };
  if (admin === undefined) throw new Error("the member serves no operators");
  const regions = {
    move: nothing,
    addRegion: nothing,
    removeRegion: nothing,
    addGroup: nothing,
    removeGroup: nothing,
  };
  const zones = { list: nothing, plan: nothing, put: nothing, remove: nothing, ...regions };
  const ofSomeNodes = {
    audit: nothing,
    changeAuthority: nothing,
    forcePromote: nothing,
    raiseRevisions: nothing,
    retireKey: nothing,
    standForElection: nothing,
  };
  const all = { ...ofSomeNodes, ...admin, events, zones, stores, usage: nothing, doors: nothing };
  const inspected = withOperatorRules({ ...all, ...stubs }, () => member.tree.rules);
  return { services: { ...services, platform, admin: inspected }, end };
}

/** Makes a call and waits until it is clear whether the caller may make it. */
function verdictOf(row: string, caller: Caller): Promise<Verdict> {
  const method = methods.get(row.split(" ", 1)[0] ?? "");
  if (method === undefined) throw new Error(`${row} is no method`);
  const stream = connectionFor(row, caller).request({
    ":method": "POST",
    ":path": method.path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  const message = method.request.encode(requestOf(row) as never);
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.byteLength, 1);
  stream.write(Buffer.concat([head, message]));
  if (!method.requestStream) stream.end();
  return new Promise<Verdict>((resolve, reject) => {
    const note = ({ "grpc-status": status }: { "grpc-status"?: string | string[] }): void => {
      if (status !== undefined) resolve(refusals[String(status)] ?? "");
    };
    let received = Buffer.alloc(0);
    stream.on("response", note).on("trailers", note).on("error", reject);
    stream.on("data", (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      while (received.byteLength >= 5 && received.byteLength >= 5 + received.readUInt32BE(1)) {
        const end = 5 + received.readUInt32BE(1);
        const verdict = row.startsWith("Coordination/Session ")
          ? answerIn(wire.ServerFrame.decode(received.subarray(5, end)))
          : "";
        if (verdict !== undefined) resolve(verdict);
        received = received.subarray(end);
      }
    });
  }).finally(() => stream.close());
}

let sessions = 0;

/** Returns a row's request. Each call that writes on a stream gets its own session. */
function requestOf(row: string): object {
  const { request = {} } = rows[row] ?? {};
  if (!("hello" in request) || request.hello !== session) return request;
  sessions += 1;
  return { ...request, hello: { ...session, sessionId: sessions } };
}

/** The verdict on a request sent on a session stream, or undefined if there is no response yet. */
function answerIn({ responses, farewell }: wire.IServerFrame): Verdict | undefined {
  const [response] = responses;
  const error = farewell ?? response?.error;
  if (error !== undefined) {
    return wire.errorCodeName(error.code) === "PERMISSION_DENIED" ? "PERMISSION_DENIED" : "";
  }
  return response === undefined ? undefined : "";
}

test("every method of the platform has a row", () => {
  const tested = new Set(Object.keys(rows).map((row) => row.split(" ", 1)[0]));
  expect([...methods.keys()].filter((method) => !tested.has(method))).toEqual([]);
});

test.each(Object.keys(rows))("%s is for those who may, and for no others", async (row) => {
  const names = Object.keys(callers) as Caller[];
  const found = await Promise.all(names.map((caller) => verdictOf(row, caller)));
  const wanted = names.map((caller): Verdict => {
    if (rows[row]?.may.includes(caller) === true) return "";
    return caller === "none" ? "UNAUTHENTICATED" : "PERMISSION_DENIED";
  });
  const table = (verdicts: readonly Verdict[]): object =>
    Object.fromEntries(names.map((caller, at) => [caller, verdicts[at]]));
  expect(table(found)).toEqual(table(wanted));
});
