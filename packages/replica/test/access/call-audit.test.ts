import { GroupMember } from "@meridian/replica";
import type { AuditedAct } from "@meridian/serving";
import { type Encodable, type IRequest, Request, WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";
import { codeOf, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "global", voters: 1 };
const ann = ["user:ann"];
const root = ["super:root"];

/** Starts a node with access rules, and collects its audit records. */
async function recording(seed: number, table: object) {
  const acts: AuditedAct[] = [];
  const backlog = { isFull: false };
  const record = Object.assign((act: AuditedAct): void => void acts.push(act), { backlog });
  const scene = new Scene(seed, [plan]);
  const group = await scene.group(plan, {
    make: (options) => {
      const member = new GroupMember({ ...options, record });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = await group.led();
  const execute = async (identities: readonly string[], request: Encodable<IRequest>) => {
    const whole = Request.decode(Request.encode(request));
    const signal = new AbortController().signal;
    const caller = { address: "10.0.0.1:1", identities, signal, deadlineMs: 5_000 };
    let isOver = false;
    void leader.sessions.calls.answer(whole, caller).finally(() => (isOver = true));
    await scene.until("the call is over", () => isOver);
  };
  const data = Buffer.from(JSON.stringify({ version: 1, roles: {}, bindings: [], ...table }));
  await execute(root, { create: { path: "/global/a" } });
  await execute(root, { create: { path: "/meridian/access", data } });
  const taken = (): readonly string[] => {
    const told = acts.splice(0).map(({ who, action, path, isRefused }) => {
      return `${who.join()} ${action} ${path}${isRefused ? " refused" : ""}`;
    });
    return told;
  };
  return { scene, leader, execute, acts, taken, backlog };
}

test("refusals are recorded, and writes where the rules say so", async () => {
  const { execute, acts, taken, leader } = await recording(1, { audit: ["/global/a"] });
  expect(taken()).toEqual(["super:root create /meridian/access"]);
  await execute(ann, { get: { path: "/global/a" } });
  await execute(ann, { set: { path: "/global/b", version: -1 } });
  await execute(root, { get: { path: "/global/a" } });
  await execute(root, { create: { path: "/global/b" } });
  await execute(root, { set: { path: "/global/a", version: 7 } });
  expect(taken()).toEqual(["user:ann get /global/a refused", "user:ann set /global/b refused"]);
  await execute(root, { set: { path: "/global/a", version: -1 } });
  const index = leader.tree.stat("/global/a")?.mzxid;
  expect(acts).toMatchObject([{ cluster: "global", index, from: "10.0.0.1:1" }]);
  const parts = ["/global/a/1", "/global/c", "/global/a/2"];
  await execute(root, { multi: { operations: parts.map((path) => ({ create: { path } })) } });
  expect(taken().slice(1)).toEqual([
    "super:root create /global/a/1",
    "super:root create /global/a/2",
  ]);
  await execute(ann, { multi: { operations: parts.map((path) => ({ create: { path } })) } });
  expect(taken()).toEqual(["user:ann create /global/a/1 refused"]);
});

test("changes of the platform's tables are recorded without any rules", async () => {
  const { execute, taken } = await recording(3, {});
  await execute(root, { delete: { path: "/meridian/access", version: -1 } });
  const data = Buffer.from("[]");
  await execute(ann, { multi: { operations: [{ create: { path: "/meridian/quotas", data } }] } });
  await execute(ann, { set: { path: "/global/a", version: -1 } });
  expect(taken().slice(1)).toEqual([
    "super:root delete /meridian/access",
    "user:ann create /meridian/quotas",
  ]);
});

test("a write is recorded although its client leaves before the answer", async () => {
  const roles = { all: [{ prefix: "/", verbs: ["write"] }] };
  const bindings = [{ role: "all", to: ["anyone"] }];
  const { scene, leader, taken } = await recording(4, { roles, bindings, audit: ["/global"] });
  const client = new SessionClient(scene, "client", 7);
  await client.open(leader.place.node);
  taken();
  const submit = leader.submit.bind(leader);
  leader.submit = (write) => {
    const isTaken = submit(write);
    // The write enters the log in the next turn. Before that, it would leave with its client.
    leader.clock.defer(() => {
      leader.sessions.drain({ code: "NOT_LEADER", message: "the connection broke" });
    });
    return isTaken;
  };
  const write = client.set("/global/a", "1");
  await scene.run(1_000);
  expect(write.response).toBeUndefined();
  expect(taken()).toEqual([" set /global/a"]);
});

const open = {
  roles: { all: [{ prefix: "/", verbs: ["write"] }] },
  bindings: [{ role: "all", to: ["anyone"] }],
  audit: ["/global/a"],
};

test("recorded writes are refused while the audit log is behind, and no others", async () => {
  const { scene, leader, execute, taken, backlog } = await recording(5, open);
  const client = new SessionClient(scene, "client", 7);
  await client.open(leader.place.node);
  taken();
  backlog.isFull = true;
  const write = client.set("/global/a", "1");
  await scene.answered(write);
  await execute(ann, { set: { path: "/global/a", version: -1 } });
  expect([codeOf(write), leader.tree.stat("/global/a")?.version]).toEqual(["OVERLOADED", 0]);
  await execute(root, { create: { path: "/global/b" } });
  expect(leader.tree.stat("/global/b")).toBeDefined();
  await execute(root, { delete: { path: "/meridian/access", version: -1 } });
  expect(taken()).toEqual(["super:root delete /meridian/access"]);
});

test("a session's retry of an applied write is recorded as a recall", async () => {
  const { scene, leader, taken } = await recording(6, open);
  const client = new SessionClient(scene, "client", 7);
  await client.open(leader.place.node);
  taken();
  const write = client.set("/global/a", "1");
  await scene.answered(write);
  // The client has missed the answer, so it sends the write again on its next stream.
  write.response = undefined;
  await client.open(leader.place.node);
  await scene.answered(write);
  expect(taken()).toEqual([" set /global/a", " recall-set /global/a"]);
});

test("a session's refused writes, reads and watches are recorded", async () => {
  const { scene, leader, taken } = await recording(2, {});
  taken();
  const client = new SessionClient(scene, "client", 7);
  await client.open(leader.place.node);
  const path = "/global/a";
  const kind = WatchKind.DATA;
  await scene.answered(
    client.set(path, "1"),
    client.get(path, 0),
    client.ask({ watch: { path, kind } }),
  );
  expect(taken().toSorted()).toEqual([
    " get /global/a refused",
    " set /global/a refused",
    " watch /global/a refused",
  ]);
});

test("the record of a zone change names the zone, and what changed", async () => {
  const { execute, acts, leader } = await recording(4, {});
  const usual = leader.tree.zones().zones;
  const reasonOf = async (...zones: readonly object[]): Promise<string | undefined> => {
    const data = Buffer.from(JSON.stringify([...usual, ...zones]));
    await execute(root, { set: { path: "/meridian/zones", data, version: -1 } });
    return acts.at(-1)?.reason;
  };
  const zone = { prefix: "/keys", consistency: "strict" };
  expect(await reasonOf(zone)).toMatch(/^zone \/keys created: consistency strict/);
  expect(await reasonOf({ ...zone, edge: "none" })).toBe("zone /keys changed: edge unset -> none");
  expect(await reasonOf()).toBe("zone /keys removed");
  expect(await reasonOf()).toBe("no zone changed");
});

test("the writes of continuous checks are not recorded", async () => {
  const { execute, taken } = await recording(41, {});
  await execute(root, { create: { path: "/meridian/checks" } });
  expect(taken()).toContain("super:root create /meridian/checks");
  await execute(root, { create: { path: "/meridian/checks/a" } });
  expect(taken()).toEqual([]);
  for (const path of ["/meridian/groups", "/meridian/groups/eu", "/meridian/groups/eu/checks"]) {
    await execute(root, { create: { path } });
  }
  expect(taken()).toContain("super:root create /meridian/groups/eu/checks");
  await execute(root, { create: { path: "/meridian/groups/eu/checks/a" } });
  expect(taken()).toEqual([]);
});
