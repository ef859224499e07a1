/** Every method of `Admin`, at every role of node and with each role of caller. */
import { X509Certificate } from "node:crypto";

import { connect } from "@meridian/client";
import { type Channel, methodRules, openChannel } from "@meridian/transport";
import { verbs } from "@meridian/tree";
import { type AdminService, type Encodable, type Method, PlatformEvents } from "@meridian/wire";
import { afterAll, beforeAll, expect, test } from "vitest";

import { patienceMs, until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { type EveryRole, type NodeName, startEveryRole } from "./every-role.ts";
import {
  closeCallers,
  type Login,
  type MethodName,
  type Outcome,
  outcomeOf,
} from "./generic-caller.ts";
import { adminSamples } from "./samples.ts";

type Methods = typeof AdminService;
type RequestOf<M> = M extends Method<infer In, infer _Out> ? Encodable<In> : never;
type ResponseOf<M> = M extends Method<infer _In, infer Out> ? Out : never;

const inB: readonly NodeName[] = ["b-global-1", "b-1", "b-observer", "b-edge"];
/** What a tenant may call without any rule: the command shows it the same. */
const forAll: readonly MethodName[] = [
  "status",
  "topology",
  "members",
  "quotas",
  "usage",
  "zones",
  "platformStatus",
  "listQuotas",
  "listJournal",
  "listProvisionalWrites",
];
/** Some of the methods that a cut-off node answers or refuses at once. */
const needTables: readonly MethodName[] = [
  "zones",
  "planZone",
  "putZone",
  "moveZone",
  "setQuota",
  "grantAccess",
  "listTokens",
  "getHome",
];
const own = "/regions/b/own";

let scratch: Scratch;
let platform: EveryRole;
let logins: Readonly<Record<"admin" | "node" | "tenant" | "bearer", Login>>;
const channels: Channel[] = [];

/** Calls a method at a node, by default as the admin. */
function at(node: NodeName, { tls, bearer }: Login = logins.admin) {
  const channel = openChannel(platform.addressOf(node), {
    tls,
    bearer: bearer === undefined ? undefined : () => bearer,
  });
  channels.push(channel);
  return <Name extends MethodName>(name: Name, request: RequestOf<Methods[Name]>) =>
    channel.admin(name, request as object, { deadlineMs: patienceMs(20_000) }) as Promise<
      ResponseOf<Methods[Name]>
    >;
}

function sdk(name: string) {
  return connect({
    endpoints: [platform.addressOf("b-1")],
    region: "b",
    tls: platform.tlsOf(name),
  });
}

async function untilHealthy(): Promise<void> {
  const call = at("b-1");
  await until("a healthy platform", 60_000, async () => {
    // The sample of `ReportBackup` covers no zone.
    await call("forgetBackup", { cluster: "b" });
    const { verdict, findings } = await call("platformStatus", {});
    if (verdict !== "good") throw new Error(findings.map(({ text }) => text).join("; "));
    return true;
  });
}

beforeAll(async () => {
  scratch = new Scratch("every-method");
  platform = await startEveryRole(scratch);
  const tenant = { tls: platform.tlsOf("web") };
  logins = {
    admin: { tls: platform.tlsOf("ann") },
    node: { tls: platform.tlsOf("a-1") },
    tenant,
    bearer: tenant,
  };
  await untilHealthy();
  const call = at("b-edge");
  await call("grantAccess", {
    identity: "meridian://shop/any/admin/ann",
    rule: { prefix: "/", verbs },
  });
  for (const identity of ["meridian://shop/any/client/web", "user:ci"]) {
    await call("grantAccess", { identity, rule: { prefix: own, verbs } });
  }
  const { bearerToken: bearer } = await call("issueToken", { name: "ci" });
  logins = { ...logins, bearer: { tls: { authority: tenant.tls.authority }, bearer } };
  await Promise.all(
    platform.nodes.map(({ node }) => {
      const asHolder = at(node, logins.bearer);
      return until(`${node} accepts the token`, 20_000, () => asHolder("status", {}));
    }),
  );
});

afterAll(async () => {
  closeCallers();
  for (const channel of channels) channel.close();
  await platform[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

/** What is wrong with an outcome, in any state of the platform. */
function faultOf(
  name: MethodName,
  caller: keyof typeof logins,
  { status, error }: Outcome,
): string | undefined {
  if (status === "HANGS") return "it hangs";
  if (status !== "OK" && error === undefined) return "its status has no details";
  if (/internal error/i.test(error?.description ?? "")) return "its handler has failed";
  const isReferral = platform.nodes.some(({ address }) => address === error?.hint);
  if (status === "UNIMPLEMENTED" && !isReferral) return "it names no other node";
  if (caller === "admin" || caller === "node" || forAll.includes(name)) return undefined;
  const isForAdmins = methodRules.AdminService[name].role === "admin";
  const isAllowed = isForAdmins ? status !== "PERMISSION_DENIED" : status === "OK";
  return isAllowed ? "it serves a tenant" : undefined;
}

/** Calls everything at a node, and checks each outcome. */
async function callAll(node: NodeName, callers: readonly (keyof typeof logins)[]) {
  const samples = Object.entries(adminSamples("/regions/b/sample", "b", platform.closedAddress));
  const calls = callers.flatMap((caller) =>
    (samples as [MethodName, object][]).map(async (sample) => {
      const [name] = sample;
      const outcome = await outcomeOf(
        platform.addressOf(node),
        logins[caller],
        sample,
        patienceMs(30_000),
      );
      const { status, error } = outcome;
      const told = `${name} at ${node} by ${caller}: ${status}, ${error?.message}`;
      expect.soft(faultOf(name, caller, outcome), told).toBeUndefined();
      return { name, caller, told, ...outcome };
    }),
  );
  return await Promise.all(calls);
}

test("a tenant changes no table, and sees only its own quotas", async () => {
  await using admin = await sdk("ann");
  const call = at("b-1");
  await call("setQuota", { quota: { path: own, nodesMax: 9 } });
  await call("setQuota", { quota: { path: "/regions/a/other", nodesMax: 9 } });
  const tables = async () =>
    (await admin.children("/meridian", { withData: true, consistency: "strict" })).children;
  const before = await tables();
  for (const node of [...inB, "c-witness-1"] as const) {
    const outcomes = await callAll(node, ["tenant", "bearer"]);
    const refused = outcomes.filter(
      ({ name, status }) => !forAll.includes(name) && status !== "UNIMPLEMENTED",
    );
    // An entry that a tenant may not read is as unknown to it as one that does not exist.
    for (const { name, status, told } of refused) {
      expect
        .soft(status, told)
        .toBe(name === "restoreJournalEntry" ? "NOT_FOUND" : "PERMISSION_DENIED");
    }
  }
  expect(await tables()).toEqual(before);
  const seenBy = async (login: Login) =>
    (await at("b-edge", login)("listQuotas", {})).quotas.map(({ quota }) => quota?.path);
  expect(await seenBy(logins.tenant)).toEqual([own]);
  expect(await seenBy(logins.admin)).toEqual([own, "/regions/a/other"]);
  await expect(admin.set("/meridian/tokens", "[]")).rejects.toThrow("belongs to the servers");
});

test("each role of node serves a method, or names a node that does", async () => {
  for (const node of [...inB, "c-witness-1"] as const) {
    const outcomes = await callAll(node, ["admin", "node"]);
    const samples = adminSamples("/regions/b/sample", "b", platform.closedAddress);
    const referred = outcomes.filter(
      ({ status, caller }) => status === "UNIMPLEMENTED" && caller === "admin",
    );
    const followed = referred.map(async ({ name, error, told }) => {
      const { status } = await outcomeOf(error?.hint ?? "", logins.admin, [name, samples[name]]);
      expect.soft(status, told).not.toMatch(/UNIMPLEMENTED|HANGS/);
    });
    await Promise.all(followed);
    for (const { status, told } of outcomes)
      expect.soft(status, told).not.toBe("PERMISSION_DENIED");
  }
});

test("a missing thing is NOT_FOUND, and a blocked one FAILED_PRECONDITION", async () => {
  await using admin = await sdk("ann");
  await admin.create("/global/full/a", "not a number", { parents: true });
  const rows: readonly (readonly [string, MethodName, object])[] = [
    ["NOT_FOUND", "removeZone", { prefix: "/nothing" }],
    ["NOT_FOUND", "moveZone", { prefix: "/nothing/here", to: "a" }],
    ["NOT_FOUND", "moveZone", { prefix: "/regions/b", to: "nowhere" }],
    ["NOT_FOUND", "removeRegion", { region: "nowhere" }],
    ["NOT_FOUND", "removeGroup", { group: "nothing" }],
    ["NOT_FOUND", "removeStore", { name: "nothing" }],
    ["NOT_FOUND", "removeQuota", { path: "/nothing" }],
    ["NOT_FOUND", "revokeAccess", { identity: "user:nothing" }],
    ["NOT_FOUND", "revokeToken", { name: "nothing" }],
    ["NOT_FOUND", "reinstateCertificate", { target: "serial:ff" }],
    ["NOT_FOUND", "getHome", { directory: "/users", id: "nothing" }],
    ["NOT_FOUND", "listJournal", { id: "nothing" }],
    ["NOT_FOUND", "listProvisionalWrites", { id: "a-1" }],
    ["FAILED_PRECONDITION", "removeZone", { prefix: "/" }],
    ["FAILED_PRECONDITION", "removeRegion", { region: "a" }],
    ["FAILED_PRECONDITION", "moveZone", { prefix: "/regions/b", to: "b" }],
    [
      "FAILED_PRECONDITION",
      "putZone",
      { zone: { prefix: "/global/full", consistency: "eventual" } },
    ],
    [
      "FAILED_PRECONDITION",
      "createStore",
      { store: { name: "s", protocol: "etcd", allowAll: true } },
    ],
    ["FAILED_PRECONDITION", "revokeCertificate", { target: "meridian://shop/a/node/a-1" }],
    ["FAILED_PRECONDITION", "revokeCertificate", { target: `serial:${serialOf("a-1")}` }],
    ["FAILED_PRECONDITION", "revokeCertificate", { target: "meridian://shop/any/admin/ann" }],
    ["ALREADY_EXISTS", "issueToken", { name: "ci" }],
    ["INVALID_ARGUMENT", "setQuota", { quota: { path: "/a" } }],
    ["INVALID_ARGUMENT", "grantAccess", { identity: "user:a", rule: { prefix: "/" } }],
    ["INVALID_ARGUMENT", "testAccess", { verb: "fly", path: "/" }],
    ["INVALID_ARGUMENT", "testAccess", { identities: ["ann"], verb: "read", path: "/" }],
    ["INVALID_ARGUMENT", "listJournal", { after: "nonsense" }],
  ];
  for (const [wanted, ...call] of rows) {
    const { status, error } = await outcomeOf(platform.addressOf("b-1"), logins.admin, call);
    expect.soft(status, `${JSON.stringify(call)}: ${error?.message}`).toBe(wanted);
  }
});

test("a change of the rules that would lock its caller out is FAILED_PRECONDITION", async () => {
  const identity = "user:ci";
  const rule = { prefix: "/meridian", verbs: ["admin", "read"] };
  await at("b-1")("grantAccess", { identity, rule });
  await until("the caller has the rule", 20_000, () => at("b-1", logins.bearer)("events", {}));
  const call = ["revokeAccess", { identity }] as const;
  const { status, error } = await outcomeOf(platform.addressOf("b-1"), logins.bearer, call);
  expect([status, error?.message]).toEqual([
    "FAILED_PRECONDITION",
    expect.stringContaining("lock out"),
  ]);
  await at("b-1")("revokeAccess", { identity, rule });
});

function serialOf(name: string): string {
  return new X509Certificate(platform.tlsOf(name).certificate).serialNumber;
}

test("input that would give an empty or a useless answer is refused", async () => {
  const address = platform.addressOf("a-1");
  const calls = [
    ["followEvents", { kind: "elections", pastOnly: true }],
    ["listJournal", { path: "shared" }],
    ["listJournal", { path: "/shared/*" }],
    ["setQuota", { quota: { path: "/regions/*", nodesMax: 1 } }],
    ["noteEvent", { event: { kind: "note", text: "late", fromMs: Number.MAX_SAFE_INTEGER } }],
  ] as const;
  for (const call of calls) {
    const { status } = await outcomeOf(address, logins.admin, call, patienceMs(10_000));
    expect.soft(status, call[0]).toBe("INVALID_ARGUMENT");
  }
  const misplaced = ["listHomes", { directory: "/regions/a" }] as const;
  const { status } = await outcomeOf(address, logins.admin, misplaced, patienceMs(10_000));
  expect(status).toBe("FAILED_PRECONDITION");
});

test("an entity moves with its data, and a directory is listed in pages", async () => {
  await using admin = await sdk("ann");
  const call = at("b-edge");
  const directory = "/global/people";
  for (const id of ["ada", "bob", "cy"]) await call("createHome", { directory, id });
  await admin.homes(directory).at("ada").create("profile/name", "Ada");
  const { from, home } = await call("moveHome", { directory, id: "ada", home: "a" });
  expect([from, home?.home]).toEqual(["b", "a"]);
  expect((await admin.get(`${home?.dataPath}/profile/name`)).text).toBe("Ada");
  expect((await admin.children(`/regions/b/homes${directory}/ada`)).names).toEqual([]);
  await admin.create(`${directory}/box`, "no entity");
  const options = { token: admin.token };
  const first = await call("listHomes", { directory, limit: 3, options });
  const second = await call("listHomes", { directory, after: first.next, options });
  expect([first.homes.map(({ id }) => id), second.homes.map(({ id }) => id), second.next]).toEqual([
    ["ada", "bob"],
    ["cy"],
    "",
  ]);
  expect(first.next).toBe("box");
  expect(first.mirrorAgeMs).toBeGreaterThan(0);
});

test("events arrive as they happen, until the caller loses its permission", async () => {
  const call = at("b-1");
  const grant = { identity: "user:ci", rule: { prefix: "/meridian", verbs: ["admin"] } };
  await call("grantAccess", grant);
  const asHolder = at("b-edge", logins.bearer);
  await until("the edge has the rule", 20_000, () => asHolder("events", {}));
  const texts: string[] = [];
  const onMessage = (bytes: Buffer) =>
    texts.push(...PlatformEvents.decode(bytes).events.map(({ text }) => text));
  const ended = outcomeOf(
    platform.addressOf("b-edge"),
    logins.bearer,
    ["followEvents", { kind: "note" }],
    patienceMs(60_000),
    onMessage,
  );
  for (const text of ["first", "second"]) {
    await at("a-1")("noteEvent", { event: { kind: "note", key: text, text } });
    await until(`the note ${text}`, 20_000, () => texts.find((it) => it === text));
  }
  await call("revokeAccess", grant);
  await until("the edge has lost the rule", 20_000, () =>
    asHolder("events", {}).then(
      () => undefined,
      () => true,
    ),
  );
  await call("noteEvent", { event: { kind: "note", key: "third", text: "third" } });
  expect((await ended).status).toBe("PERMISSION_DENIED");
  expect(texts).not.toContain("third");
});

test.for([
  { region: "b", nodes: inB },
  { region: "c", nodes: ["c-witness-1"] as const },
])("no method hangs in the cut-off region $region", async ({ region, nodes }) => {
  await untilHealthy();
  using _thaw = { [Symbol.dispose]: () => platform.leaveOnly(undefined) };
  platform.leaveOnly(region);
  for (const node of nodes) {
    const probe = ["planZone", { zone: { prefix: "/a" } }] as const;
    await until(`${node} knows that it is cut off`, 60_000, async () => {
      const { error } = await outcomeOf(platform.addressOf(node), logins.admin, probe, 2_000);
      return error?.description.includes("has had no news of a leader") === true || undefined;
    });
  }
  const all = await Promise.all(
    nodes.map((node) => callAll(node, ["admin", "node", "tenant", "bearer"])),
  );
  for (const { name, ms, told } of all.flat()) {
    const isSlow = needTables.includes(name) && ms > patienceMs(5_000);
    expect.soft(isSlow ? `it took ${Math.round(ms)} ms` : "", told).toBe("");
  }
  for (const node of nodes) {
    const { unreachable, toldBy, verdict, findings } = await at(node)("platformStatus", {});
    const others = platform.nodes.filter((it) => it.region !== region).map((it) => it.node);
    expect([toldBy, unreachable.toSorted()]).toEqual([node, others.toSorted()]);
    expect(verdict).not.toBe("good");
    const verdicts = findings.flatMap((it) => (it.isNotice ? [] : it.verdict));
    expect(verdicts).toEqual(verdicts.toSorted());
  }
  // A witness has no mirror.
  for (const node of nodes.filter((it) => inB.includes(it))) {
    expect((await at(node)("zones", {})).mirrorAgeMs).toBeGreaterThan(0);
    expect((await at(node)("listJournal", {})).unanswered).toEqual(["a"]);
  }
});

test("a revoked bearer token ends at every node, and the zone / goes once confirmed", async () => {
  await untilHealthy();
  const call = at("b-1");
  await call("revokeToken", { name: "ci" });
  await expect(at("b-1", logins.bearer)("status", {})).rejects.toThrow("unknown or revoked");
  for (const { node } of platform.nodes) {
    const asHolder = at(node, logins.bearer);
    const refusal = await until(`${node} refuses the token`, 20_000, () =>
      asHolder("status", {}).then(() => undefined, String),
    );
    expect(refusal).toContain("unknown or revoked");
  }
  await call("removeZone", { prefix: "/", confirmRoot: true });
  expect((await call("zones", {})).zones.map(({ prefix }) => prefix)).not.toContain("/");
});
