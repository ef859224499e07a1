/** The audit log has one record for each recorded write. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { servicesAt } from "@meridian/doors/harness";
import { AuditTrail } from "@meridian/metrics";
import { GroupMember } from "@meridian/replica";
import { plainCall, Scene } from "@meridian/replica/harness";
import { type AuditedAct, ticketBase } from "@meridian/serving";
import { expect, onTestFinished, test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

const root = "/global/etcd";

test("each key of a large range delete has a record", async () => {
  const folder = await mkdtemp(join(tmpdir(), "audit-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const failures: Error[] = [];
  const trail = new AuditTrail({
    node: "a",
    file: join(folder, "audit.jsonl"),
    wallMs: () => 0,
    onFailure: (error) => failures.push(error),
  });
  const act = { who: [], from: "", action: "delete", isRefused: false, cluster: "a", index: 1 };
  // The etcd door reports all keys of one delete without a pause, as this loop does.
  for (let key = 0; key < 6_000; key += 1) {
    trail.record({ ...act, path: `${root}/${key}-`.padEnd(1_000, "x") });
  }
  await trail.settled();
  trail.record({ ...act, path: `${root}/later` });
  const { records = [] } = await trail.list({ after: 0, limit: 1, newest: true });
  const last = JSON.parse(records[0] ?? "") as { path: string; skipped?: number };
  expect([last.path, failures]).toEqual([`${root}/later`, []]);
  expectKnownIssue("A burst of writes loses audit records", last.skipped !== undefined, {
    right: false,
    wrong: true,
  });
});

test("a write whose answer was lost has one record", async () => {
  const acts: AuditedAct[] = [];
  const plan = { cluster: "global", voters: 3 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, {
    make: (options) => {
      const member = new GroupMember({ ...options, record: (act) => void acts.push(act) });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = await group.led();
  const identities = ["super:root"];
  const rules = { version: 1, roles: {}, bindings: [], audit: [root] };
  const create = { path: "/meridian/access", data: Buffer.from(JSON.stringify(rules)) };
  expect((await plainCall(scene, { create }, { at: leader, identities })).code).toBe("");
  await group.level();

  // A door outside the home sends its put with a ticket. If it loses the member before the answer,
  // it learns from another that the put was applied, and asks that one for the result.
  const ticket = { ...leader.replica.ticket!, number: ticketBase + 1 };
  const put = async (member: GroupMember, isApplied: boolean) => {
    const { kv, call } = servicesAt(group, member, root);
    const caller = { ...call.caller, identities, ticket: { ...ticket, isApplied } };
    const forwarded = Object.assign(call, { caller, request: { caller } });
    const request = { key: Buffer.from("/key"), value: Buffer.from("1") };
    await scene.clock.settled(Promise.resolve(kv.put(request, forwarded)));
    await group.level();
  };
  await put(leader, false);
  await put(group.followers[0]!, true);
  expect(leader.tree.stat(`${root}/key`)?.version).toBe(0);
  const records = acts.filter(({ path }) => path === `${root}/key`);
  expectKnownIssue("A forwarded write can be audited twice", records.length, {
    right: 1,
    wrong: 2,
  });
});
