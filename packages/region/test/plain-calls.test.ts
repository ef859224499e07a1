/** Request ids and the sessions of plain calls, at the members that carry them out. */
import { GroupMember } from "@meridian/replica";
import { beginCall, plainCall, Scene } from "@meridian/replica/harness";
import { type AuditedAct, sessionString } from "@meridian/serving";
import { lostHistory, requestKeptMs } from "@meridian/tree";
import { CreateMode, SessionStep } from "@meridian/wire";
import { expect, test } from "vitest";
import { startFleet } from "./support/ack-fleet.ts";

const [ann, bob, admin] = [["user:ann"], ["user:bob"], ["super:root"]];
const item = { create: { path: "/global/a/item-", mode: CreateMode.PERSISTENT_SEQUENTIAL } };
const session = sessionString(new Uint8Array(24).fill(7), "/global/a");
const step = (what: SessionStep) => ({ sessionCall: { path: "/global/a", step: what } });
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

/** Starts three voters with the node /global/a, and collects their audit records. */
async function startGroup(seed: number) {
  const acts: AuditedAct[] = [];
  const plan = { cluster: "global", voters: 3 };
  const scene = new Scene(seed, [plan]);
  const group = await scene.group(plan, {
    make: (options) => {
      const member = new GroupMember({ ...options, record: (act) => void acts.push(act) });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = await group.led();
  const put = async (path: string, data: Buffer): Promise<void> => {
    const call = { at: leader, identities: admin };
    expect((await plainCall(scene, { create: { path, data } }, call)).code).toBe("");
  };
  await put("/global/a", Buffer.alloc(0));
  const permit = (verbs: readonly string[]): Promise<void> => {
    const roles = { all: [{ prefix: "/global/a", verbs }] };
    const bindings = [{ role: "all", to: ["anyone"] }];
    return put("/meridian/access", json({ version: 1, roles, bindings, audit: ["/global/a"] }));
  };
  return { scene, group, leader, acts, put, permit };
}

test("a request id belongs to its caller, and its write is audited once", async () => {
  const { scene, group, acts, permit } = await startGroup(1);
  await permit(["create"]);
  const paths: unknown[] = [];
  for (const [place, identities] of [ann, [...ann, "group:new"], bob].entries()) {
    const call = { at: group.members[place], identities, requestId: "1" };
    paths.push((await plainCall(scene, item, call)).node?.path);
  }
  expect(paths).toEqual([0, 0, 1].map((number) => `/global/a/item-000000000${number}`));
  expect(acts.slice(1).map(({ who }) => who)).toEqual([ann, bob]);
  const recall = { recall: { key: "a", fingerprint: "b" } };
  const refused = await plainCall(scene, recall, { at: group.leader, identities: ann });
  expect(refused.code).toBe("PERMISSION_DENIED");
});

test("a restored cluster refuses request ids for as long as its backup may have one", async () => {
  const { scene, leader } = await startGroup(1);
  Object.assign(leader.tree.formerHomes, { all: [lostHistory(leader.clock.wallMs())] });
  const code = async (request: object, requestId: string) =>
    (await plainCall(scene, request, { at: leader, identities: admin, requestId })).code;
  const recall = { recall: { key: "a", fingerprint: "b" } };
  const check = { multi: { operations: [{ check: { path: "/global/a", version: -1 } }] } };
  expect([await code(item, "1"), await code(recall, "")]).toEqual(["UNKNOWN", "UNKNOWN"]);
  expect([await code(item, ""), await code(check, "2")]).toEqual(["", ""]);
  await scene.run(requestKeptMs + 1_000);
  expect(await code(item, "1")).toBe("");
});

test("a repeat is answered although its first attempt has filled the quota", async () => {
  const { scene, group, put } = await startGroup(2);
  await put("/meridian/quotas", json([{ path: "/global/a", nodesMax: 2 }]));
  const call = (requestId: string) => plainCall(scene, item, { at: group.followers[0], requestId });
  const first = await call("1");
  expect([first.code, (await call("2")).code]).toEqual(["", "QUOTA_EXCEEDED"]);
  expect((await call("1")).node).toEqual(first.node);
});

test("a write with a request id is answered, and applied once, when its leader dies", async () => {
  for (const afterMs of [0, 1, 2, 3, 5]) {
    const { scene, group, leader } = await startGroup(3 + afterMs);
    const [at] = group.followers;
    const answer = beginCall(item, { at, requestId: "1" });
    await scene.run(afterMs);
    group.crash(leader.place.node);
    await scene.until("the call is answered", () => answer() !== undefined, 40_000);
    expect(answer()?.code).toBe("");
    const repeat = await plainCall(scene, item, { at, requestId: "1" });
    expect([repeat.code, at?.tree.children("/global/a")?.names.length]).toEqual(["", 1]);
  }
});

test("a repeat waits for the acknowledgements that its first attempt lacked", async () => {
  const { scene, home, others } = await startFleet(4, { acks: 2 });
  const write = { create: { path: "/regions/eu-west/x" } };
  const call = (place: number) =>
    plainCall(scene, write, { at: home.members[place], requestId: "1" });
  scene.link(home.names, others[0]?.names ?? [], { cut: true });
  expect([(await call(0)).code, (await call(1)).code]).toEqual(["UNKNOWN", "UNKNOWN"]);
  scene.heal();
  expect(await call(2)).toMatchObject({ code: "", acks: 2 });
});

test("a session serves only its opener, who needs only the right to lock", async () => {
  const { scene, group, permit } = await startGroup(6);
  await permit(["lock"]);
  const as = async (identities: readonly string[], request: object): Promise<string> => {
    return (await plainCall(scene, request, { at: group.followers[0], identities, session })).code;
  };
  const path = "/global/a/mine";
  const uses = [
    { create: { path, mode: CreateMode.EPHEMERAL } },
    { delete: { path, version: -1 } },
    step(SessionStep.RENEW),
    step(SessionStep.CLOSE),
  ];
  expect(await as(ann, step(SessionStep.OPEN))).toBe("");
  expect(await as(ann, { addition: { path, amount: 1 } })).toBe("PERMISSION_DENIED");
  for (const request of uses) {
    expect([await as(bob, request), await as(ann, request)]).toEqual(["PERMISSION_DENIED", ""]);
  }
  expect(await as(ann, step(SessionStep.RENEW))).toBe("SESSION_EXPIRED");
});

test("no renewal is confirmed by a member that is cut off, leader or not", async () => {
  for (const role of ["leader", "follower"]) {
    const { scene, group, leader } = await startGroup(7);
    const at = role === "leader" ? leader : group.followers[0]!;
    await plainCall(scene, step(SessionStep.OPEN), { at, session });
    const rest = group.names.filter((name) => name !== at.place.node);
    scene.link([at.place.node], rest, { cut: true });
    await scene.run(3_000);
    const { code } = await plainCall(scene, step(SessionStep.RENEW), { at, session });
    expect(code).toBe("GLOBAL_UNAVAILABLE");
  }
});

test("no renewal is confirmed while the session's expiry is on its way", async () => {
  const { scene, group, leader } = await startGroup(8);
  await plainCall(scene, step(SessionStep.OPEN), { at: leader, session });
  const [{ id = 0, timeoutMs = 0 } = {}] = leader.tree.sessions();
  const { liveness } = leader.replica.contact;
  liveness.touch(id, -Infinity);
  expect(liveness.overdue([{ id, timeoutMs }], Number.MAX_SAFE_INTEGER, 1)).toEqual([id]);
  const { code } = await plainCall(scene, step(SessionStep.RENEW), { at: group.leader, session });
  expect(code).toBe("NOT_LEADER");
});

test("a leader that wakes up deposed confirms no renewal by its own word", async () => {
  const { scene, group, leader } = await startGroup(9);
  await plainCall(scene, step(SessionStep.OPEN), { at: leader, session });
  const { clock } = group.life(leader.place.node);
  scene.isolate(leader.place.node);
  clock.pause();
  await scene.run(5_000);
  clock.resume();
  const answer = beginCall(step(SessionStep.RENEW), { at: leader, session });
  scene.heal();
  await scene.run(5_000);
  expect(answer()?.code).toBe("NOT_LEADER");
});

test("an eventual write follows its token, and goes on in time without a lost region", async () => {
  const { scene, home, others } = await startFleet(9, {});
  const [here, there] = [home.followers[0]!, others[0]!.followers[0]];
  const create = async (path: string) => {
    const { index = 0 } = await plainCall(scene, { create: { path } }, { at: here });
    return [{ cluster: here.place.cluster, incarnation: here.incarnation, index }];
  };
  const set = (path: string, after: object[]) => ({ set: { path, version: -1 }, after });
  const followed = set("/async/x", await create("/async/x"));
  expect((await plainCall(scene, followed, { at: there })).code).toBe("");

  const rest = others.flatMap(({ names }) => names);
  scene.link(home.names, rest, { cut: true });
  const after = await create("/async/y");
  const answer = beginCall(set("/async/x", after), { at: there, requestId: "1" });
  await scene.run(2_000);
  expect(answer()?.code).toBe("");
  expect((await plainCall(scene, set("/async/y", after), { at: there })).code).toBe("STALE");
});

test("an addition is refused if its caller may not read the other shares", async () => {
  const { scene, global, home, others } = await startFleet(10, {});
  const path = "/async/counter";
  const add = (identities: readonly string[], amount: number, at = home.leader) =>
    plainCall(scene, { addition: { path, amount } }, { at, identities });
  await add(admin, 5, others[0]?.leader);
  const verbs = { ann: ["list", "read"], bob: ["read"], eve: ["list"] };
  const roles = Object.entries(verbs).map(([name, own]) => {
    return [name, [{ prefix: path, verbs: ["create", "write", ...own] }]] as const;
  });
  const bindings = roles.map(([role]) => ({ role, to: [`user:${role}`] }));
  const data = json({ version: 1, roles: Object.fromEntries(roles), bindings });
  const call = { at: global.leader, identities: admin };
  await plainCall(scene, { create: { path: "/meridian/access", data } }, call);
  await scene.run(2_000);
  for (const who of [bob, ["user:eve"]]) expect((await add(who, 1)).code).toBe("PERMISSION_DENIED");
  expect(String((await add(ann, 2)).node?.data)).toBe("7");
  expect((await add(ann, Number.MAX_SAFE_INTEGER - 2)).code).toBe("TOO_LARGE");
  expect(String((await add(ann, 0)).node?.data)).toBe("7");
});

test("a queue is refused, not shown as empty, to a caller that may only list it", async () => {
  const { scene, leader, permit } = await startGroup(1);
  await permit(["list", "lock"]);
  const code = async (children: object): Promise<string> =>
    (await plainCall(scene, { children }, { at: leader, identities: ann })).code;
  expect(await code({ path: "/global/a" })).toBe("");
  expect(await code({ path: "/global/a", queue: {} })).toBe("PERMISSION_DENIED");
});
