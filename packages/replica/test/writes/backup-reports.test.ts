import type { Caller } from "@meridian/transport";
import { ReportBackupRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { Scene } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const prefix = "/regions/us-west";
const tenant = "meridian://shop/any/client/web";

function callerOf(...identities: string[]): Caller {
  return { address: "", signal: new AbortController().signal, deadlineMs: undefined, identities };
}

async function started() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  await group.led();
  await group.level();
  const [follower = expect.unreachable()] = group.followers;
  const { admin } = follower.services();
  const untilMs = Math.floor(follower.clock.wallMs());
  const report = (changes: object = {}, caller = callerOf(), cluster = plan.cluster) => {
    const given = { location: "/b", path: "/", periodMs: 1_000, zones: [{ prefix, untilMs }] };
    const bytes = ReportBackupRequest.encode({ cluster, report: { ...given, ...changes } });
    const request = ReportBackupRequest.decode(bytes);
    return scene.clock.settled(Promise.resolve(admin.backups!.report(request, caller)));
  };
  const backups = async (caller = callerOf()) =>
    (await scene.clock.settled(Promise.resolve(admin.status(caller)))).backups;
  return { scene, group, admin, untilMs, report, backups };
}

test("a report at a follower is one entry, and ages until it is forgotten", async () => {
  const { scene, group, admin, untilMs, report, backups } = await started();
  expect(await backups()).toBeUndefined();
  const before = group.leader!.tree.appliedIndex;
  await report();
  await group.level();
  expect(group.leader!.tree.appliedIndex).toBe(before + 1);
  expect(new Set(group.members.map(({ tree }) => tree.digest())).size).toBe(1);
  const own = async () => (await backups())?.zones?.find((it) => it.prefix === prefix);
  expect(await own()).toMatchObject({ state: "current", untilMs });
  await scene.run(12_001);
  expect(await own()).toMatchObject({ state: "old", untilMs });
  const request = { cluster: plan.cluster, location: "/b" };
  await scene.clock.settled(Promise.resolve(admin.backups!.forget(request, callerOf())));
  await group.level();
  expect(group.members.flatMap(({ tree }) => tree.backups)).toEqual([]);
});

test("only an admin's valid report for the member's own cluster is kept", async () => {
  const { untilMs, report, backups } = await started();
  for (const identity of [tenant, "user:ci"])
    await expect(report({}, callerOf(identity))).rejects.toThrow("require the admin role");
  await expect(report({}, callerOf(), "eu")).rejects.toThrow("is in us-west");
  const many = Array.from({ length: 3_000 }, () => ({ prefix: prefix.padEnd(100, "x") }));
  for (const [changes, message] of [
    [{ location: "" }, "must name its backup location"],
    [{ location: "x".repeat(1_025) }, "at most 1024 characters"],
    [{ periodMs: 999 }, "from 1 s to 24 h"],
    [{ periodMs: 86_400_001 }, "from 1 s to 24 h"],
    [{ zones: [{ prefix: "relative" }] }, "absolute paths"],
    [{ zones: many }, "at most 262144 bytes"],
    [{ zones: [{ prefix, untilMs: untilMs + 60_000 }] }, "check the clock of the agent"],
  ] as const)
    await expect(report(changes)).rejects.toThrow(message);
  expect(await backups()).toBeUndefined();
});

test("a fault becomes one short line, which a tenant does not see", async () => {
  const { group, untilMs, report, backups } = await started();
  const zones = [{ prefix, untilMs: untilMs + 9_000, lack: "secret" }];
  await report({ location: "/secret", fault: `secret\n${"x".repeat(999)}`, zones });
  await group.level();
  const { reports, zones: shown = [] } = (await backups()) ?? {};
  expect(reports).toMatchObject([{ fault: "secret ".padEnd(300, "x") }]);
  // A clock that is slightly ahead does not move the moment into the future.
  expect(shown.find((it) => it.prefix === prefix)?.untilMs).toBeLessThan(untilMs + 1_000);
  expect(JSON.stringify(await backups(callerOf(tenant)))).not.toContain("secret");
});
