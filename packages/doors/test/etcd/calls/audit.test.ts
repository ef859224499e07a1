import { GroupMember } from "@meridian/replica";
import { plainCall, Scene } from "@meridian/replica/harness";
import { type AuditedAct, ticketBase } from "@meridian/serving";
import type { IWriteTicket } from "@meridian/wire";
import { expect, test } from "vitest";
import { servicesAt } from "../support/services.ts";

const root = "/global/etcd";
const identities = ["super:root"];

/** Starts a cluster that records the writes of a store. */
async function recording(voters: number) {
  const acts: AuditedAct[] = [];
  const plan = { cluster: "global", voters };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, {
    make: (options) => {
      const member = new GroupMember({ ...options, record: (act) => void acts.push(act) });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = await group.led();
  const rules = { version: 1, roles: {}, bindings: [], audit: [root] };
  const create = { path: "/meridian/access", data: Buffer.from(JSON.stringify(rules)) };
  expect((await plainCall(scene, { create }, { at: leader, identities })).code).toBe("");
  await group.level();
  const doorAt = (member: GroupMember, ticket?: IWriteTicket) => {
    const { kv, call } = servicesAt(group, member, root);
    const caller = { ...call.caller, identities, ticket };
    return { kv, call: Object.assign(call, { caller, request: { caller } }) };
  };
  const done = async (answer: object): Promise<void> => {
    await scene.clock.settled(Promise.resolve(answer));
    await group.level();
  };
  return { acts, group, leader, doorAt, done };
}

test("a write whose answer was lost has one record, and its recall another", async () => {
  const { acts, group, leader, doorAt, done } = await recording(3);
  // A door outside the home sends its put with a ticket. If it loses the member before the answer,
  // it learns from another that the put was applied, and asks that one for the result.
  const ticket = { ...leader.replica.ticket!, number: ticketBase + 1 };
  const put = (member: GroupMember, isApplied: boolean) => {
    const { kv, call } = doorAt(member, { ...ticket, isApplied });
    return done(kv.put({ key: Buffer.from("/key"), value: Buffer.from("1") }, call));
  };
  await put(leader, false);
  await put(group.followers[0]!, true);
  expect(leader.tree.stat(`${root}/key`)?.version).toBe(0);
  const records = acts.filter(({ path }) => path === `${root}/key`);
  expect(records.map(({ action }) => action)).toEqual(["create", "recall-create"]);
});

test("the records of a large range delete cover all its keys", async () => {
  const { acts, leader, doorAt, done } = await recording(1);
  const { kv, call } = doorAt(leader);
  const keys = Array.from({ length: 2_100 }, (_, at) => `/${1_000 + at}-`.padEnd(2_000, "x"));
  for (let at = 0; at < keys.length; at += 100) {
    const success = keys.slice(at, at + 100).map((key) => {
      return { request_put: { key: Buffer.from(key), value: Buffer.from("1") } };
    });
    await done(kv.txn({ compare: [], success, failure: [] }, call));
  }
  expect(acts.splice(0).filter(({ path }) => path.endsWith("x"))).toHaveLength(keys.length);
  await done(kv.deleteRange({ key: Buffer.from("/1"), range_end: Buffer.from("/4") }, call));
  const run = (from: number, to: number) => {
    const reason = `${to - from} keys, from ${root}${keys[from]} to ${root}${keys[to - 1]}`;
    return { who: identities, action: "delete", path: `${root}${keys[from]}`, reason };
  };
  expect(acts).toMatchObject([run(0, 1_000), run(1_000, 2_000), run(2_000, 2_100)]);
});
