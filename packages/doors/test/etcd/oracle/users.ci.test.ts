/** Makes every call of `Auth` and `Maintenance` as every kind of user, at etcd and at a door. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { loadMethods } from "../../../src/etcd/protocol/protocol.ts";
import { RawClient } from "../support/client.ts";
import { openDoors } from "../support/live-door.ts";
import { buildControl, control, freePort, startEtcd } from "../support/real-etcd.ts";

type Request = readonly [method: string, message: object];

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const span = (key: string, end = "") => ({ key: base64(key), range_end: base64(end) });
const grant = (name: string, permType: string, key: string, end = ""): Request => {
  return ["Auth/RoleGrantPermission", { name, perm: { permType, ...span(key, end) } }];
};
const pathOf = (name: string): string =>
  join(import.meta.dirname, "../../../../transport/test/certificates", name);
const [ca, cert, key] = ["authority.pem", "node.pem", "node.key"].map(pathOf) as [
  string,
  string,
  string,
];
/** The common name in `node.pem`. */
const certified = "node";

const setup: readonly Request[] = [
  ...["root", "admin", "ann", "idle", "gone", "moved"].map((name): Request => {
    return ["Auth/UserAdd", { name, password: "pw" }];
  }),
  ["Auth/UserAdd", { name: "keyless", options: { no_password: true } }],
  ...["root", "left", "right"].map((name): Request => ["Auth/RoleAdd", { name }]),
  grant("left", "READWRITE", "c", "e"),
  grant("left", "READ", "a", "c"),
  grant("right", "READ", "e", "g"),
  grant("right", "WRITE", "x", "\0"),
  ...Object.entries({ root: ["root"], admin: ["root"], ann: ["right", "left"] }).flatMap(
    ([user, roles]) => roles.map((role): Request => ["Auth/UserGrantRole", { user, role }]),
  ),
  ["Lease/LeaseGrant", { ID: 1, TTL: 3_600 }],
  ["KV/Put", { ...span("secret"), lease: 1 }],
  ["Auth/AuthEnable", {}],
];

/** What each user tries. If an admin does, the accounts end as they began. */
const requests: readonly Request[] = [
  ["Auth/AuthStatus", {}],
  ...["ann", "keyless", "constructor", "__proto__"].flatMap((name): Request[] => [
    ["Auth/Authenticate", { name, password: "pw" }],
    ["Auth/Authenticate", { name, password: "" }],
    ["Auth/UserGet", { name }],
  ]),
  ["Auth/UserGet", { name: certified }],
  ...["left", "root", "toString"].map((role): Request => ["Auth/RoleGet", { role }]),
  ...["__proto__", "__proto__", ""].flatMap((name): Request[] => [
    ["Auth/UserAdd", { name, password: "pw" }],
    ["Auth/RoleAdd", { name }],
  ]),
  ["Auth/UserChangePassword", { name: "__proto__", password: "new", hashedPassword: "eA==" }],
  ["Auth/UserChangePassword", { name: "unknown", password: "new" }],
  ["Auth/Authenticate", { name: "__proto__", password: "new" }],
  ...["left", "left", "valueOf"].map((role): Request => {
    return ["Auth/UserGrantRole", { user: "__proto__", role }];
  }),
  ...[span("b"), span("a", "b"), span("z", "y"), span("z", "z"), span("", "\0")].map(
    (keys): Request => ["Auth/RoleGrantPermission", { name: "__proto__", perm: keys }],
  ),
  ["Auth/RoleGrantPermission", { name: "left" }],
  ["Auth/RoleGet", { role: "__proto__" }],
  ["Auth/UserList", {}],
  ["Auth/RoleList", {}],
  ["Auth/RoleRevokePermission", { role: "__proto__", ...span("b") }],
  ["Auth/RoleRevokePermission", { role: "__proto__", ...span("a") }],
  ...["__proto__", "__proto__", "root"].flatMap((name): Request[] => [
    ["Auth/UserRevokeRole", { name, role: name === "root" ? "root" : "left" }],
    ["Auth/UserDelete", { name }],
    ["Auth/RoleDelete", { role: name }],
  ]),
  ["Auth/AuthEnable", {}],
  ["Auth/AuthStatus", {}],
  ["Maintenance/Status", {}],
  ["Maintenance/Alarm", { action: "GET" }],
  ["Maintenance/Alarm", { action: "ACTIVATE", alarm: "NONE" }],
  ["Maintenance/Alarm", { action: "DEACTIVATE", alarm: "NOSPACE", memberID: 1 }],
  ["Maintenance/Defragment", {}],
  ["Maintenance/Hash", {}],
  ...[0, -1, 1_000_000].map((revision): Request => ["Maintenance/HashKV", { revision }]),
  ["Maintenance/MoveLeader", { targetID: 1 }],
  ["Maintenance/Snapshot", {}],
  ["Maintenance/Downgrade", { action: "VALIDATE", version: "3.5" }],
  ["Cluster/MemberList", {}],
  ...["", "other"].map((service): Request => ["grpc.health.v1.Health/Check", { service }]),
  ["KV/Compact", { revision: 0 }],
  ...[span("a", "g"), span("a", "h"), span("b", "\0"), span("x")].flatMap((keys): Request[] => [
    ["KV/Range", { ...keys, count_only: true }],
    ["Watch/Watch", { create_request: keys }],
  ]),
  ["Watch/Watch", { create_request: { ...span("a"), start_revision: -1 } }],
  ["KV/DeleteRange", span("y", "\0")],
  ["KV/DeleteRange", span("b", "d")],
  ["Lease/LeaseLeases", {}],
  ["Lease/LeaseKeepAlive", { ID: 1 }],
  ["Lease/LeaseKeepAlive", { ID: 2 }],
  ["Auth/AuthDisable", {}],
  ["Auth/AuthDisable", {}],
  ["Auth/AuthEnable", {}],
  ["KV/Range", span("a")],
];

/** The methods whose answers describe the server, so that only their success is compared. */
const ownAnswers = /Authenticate|Status$(?<!AuthStatus)|Hash|MemberList|Snapshot|Downgrade/;

/** One of the two servers, and what it has answered. */
class Side {
  readonly answers: string[] = [];
  readonly #plain: RawClient;
  readonly #secure: RawClient;

  constructor(plain: string, secure: string) {
    const tls = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
    this.#plain = new RawClient(plain);
    this.#secure = new RawClient(secure, {}, tls);
    onTestFinished(() => [this.#plain, this.#secure].forEach((client) => client.close()));
  }

  async run(): Promise<void> {
    await this.#try("setup", setup, "");
    const [gone, moved] = [await this.#login("gone"), await this.#login("moved")];
    await this.#asRoot(["Auth/UserDelete", { name: "gone" }]);
    await this.#asRoot(["Auth/UserChangePassword", { name: "moved", password: "new" }]);
    const tokens = { anonymous: "", forged: "forged.1", deleted: gone, "old password": moved };
    for (const [kind, token] of Object.entries(tokens)) await this.#try(kind, requests, token);
    for (const name of ["idle", "ann", "admin", "root"]) {
      await this.#try(name, requests, await this.#login(name));
    }
    await this.#try("bearer", requests, `Bearer ${await this.#login("ann")}`);
    await this.#try("certificate of no user", requests, "", this.#secure);
    await this.#asRoot(["Auth/UserAdd", { name: certified, options: { no_password: true } }]);
    for (const role of ["left", "root"]) {
      await this.#asRoot(["Auth/UserGrantRole", { user: certified, role }]);
      await this.#try(`certificate of ${role}`, requests, "", this.#secure);
    }
    await this.#try("certificate and token", requests, await this.#login("idle"), this.#secure);
  }

  async #asRoot(request: Request): Promise<void> {
    await this.#try("root", [request], await this.#login("root"));
  }

  async #login(name: string): Promise<string> {
    const answer = await this.#plain.call("Auth/Authenticate", { name, password: "pw" });
    if (!answer.ok) throw new Error(answer.text);
    return String(answer.message["token"]);
  }

  async #try(kind: string, list: readonly Request[], token: string, client = this.#plain) {
    for (const request of list) {
      const answer = await answerOf(client, request, token);
      this.answers.push(`${kind}: ${JSON.stringify(request)}: ${answer}`);
    }
  }
}

async function answerOf(client: RawClient, [name, message]: Request, token: string) {
  const shown = (answer: object): string =>
    ownAnswers.test(name) ? "served" : JSON.stringify({ ...answer, header: undefined });
  if (!/Watch|KeepAlive/.test(name)) {
    const answer = await client.call(name, message, token);
    // The door tells admins what to use instead.
    if (!answer.ok && answer.text.includes("downgrade is not supported")) return "served";
    return answer.ok ? shown(answer.message) : `${answer.code} ${answer.text}`;
  }
  const stream = client.exchange(name, token);
  stream.send(message);
  const first = await vi.waitUntil(() => stream.messages[0] ?? stream.ending, 60_000);
  stream.close();
  return typeof first === "string" ? first : shown(first);
}

test("the requests cover every method of Auth and Maintenance", () => {
  const tried = new Set(requests.map(([name]) => `/etcdserverpb.${name}`));
  const paths = [...loadMethods().keys()].filter((path) => /\.(?:Auth|Maintenance)\//.test(path));
  expect(paths.filter((path) => !tried.has(path))).toEqual([]);
});

test("every kind of user gets etcd's answers", async (context) => {
  context.skip(!existsSync(control), `needs etcd 3.6: ${buildControl}`);
  const secure = `127.0.0.1:${await freePort()}`;
  const real = await startEtcd(control, (url) => ({
    "listen-client-urls": `${url},https://${secure}`,
    "client-cert-auth": "true",
    "trusted-ca-file": ca,
    "cert-file": cert,
    "key-file": key,
    "bcrypt-cost": "4",
  }));
  onTestFinished(() => real.close());
  const [authority, certificate] = [readFileSync(ca), readFileSync(cert)];
  const current = { authority, certificate, key: readFileSync(key) };
  const tls = { current, onRenewal: () => () => undefined, onPlain: () => undefined };
  const live = await openDoors(1, undefined, { tls, onRefusal: () => undefined });
  onTestFinished(() => live.close());
  const address = live.doors[0]?.address ?? "";
  const [etcd, door] = [new Side(real.address, secure), new Side(address, address)];
  await Promise.all([etcd.run(), door.run()]);
  const differences = etcd.answers.flatMap((expected, at) => {
    // etcd 3.6 keeps the status to admins. The door shows it to all, as 3.7 does.
    const isOpened = /AuthStatus.*(?:denied|is empty|not found)$/.test(expected);
    return isOpened || door.answers[at] === expected ? [] : [[expected, door.answers[at]]];
  });
  expect(differences).toEqual([]);
});
