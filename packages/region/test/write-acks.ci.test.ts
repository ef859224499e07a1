import { codeOf, SessionClient, textOf } from "@meridian/replica/harness";
import { ticketBase } from "@meridian/serving";
import { Consistency, ForwardedCall } from "@meridian/wire";
import { expect, test } from "vitest";
import { clientOf, destroyHome, startFleet } from "./support/ack-fleet.ts";

const cases = [
  [1, "/regions/eu-west"],
  ["all", "/shared"],
] as const;

for (const [acks, root] of cases) {
  test(`with acks ${acks}, writes below ${root} outlive their region`, async () => {
    for (const seed of [1, 2]) {
      const fleet = await startFleet(seed, { acks });
      const { acknowledged, held } = await destroyHome(fleet, root);
      const least = acks === "all" ? Math.min(...held) : Math.max(...held);
      expect(least).toBe(acknowledged.length);
      expect(acknowledged.at(-1)?.response?.acks).toBeGreaterThanOrEqual(acks === "all" ? 2 : 1);
    }
  });
}

test("without acks, the last writes are lost with their region", async () => {
  const { acknowledged, held } = await destroyHome(await startFleet(3, {}), "/shared");
  expect(Math.max(...held)).toBeLessThan(acknowledged.length);
});

test("writes of other zones do not wait for other regions", async () => {
  const { scene, home, others } = await startFleet(4, { acks: "all" });
  const client = await clientOf(scene, home, 2);
  for (const group of others) scene.link(home.names, group.names, { cut: true });
  const write = client.create("/async/x");
  await scene.answered(write);
  expect(codeOf(write)).toBe("");
  expect(write.response?.acks).toBe(0);
});

test("a write that too few regions have ends with an error that says so, and stays", async () => {
  const { scene, home, others } = await startFleet(5, { acks: 2 });
  const client = await clientOf(scene, home, 2);
  const [near, far] = others;
  if (near === undefined || far === undefined) throw new Error("there are three regions");
  scene.link(home.names, far.names, { cut: true });
  const write = client.write({ create: { path: "/shared/x" }, deadlineMs: 5_000 });
  const read = client.get("/shared/x", Consistency.REGIONAL);
  await scene.run(4_000);
  expect(write.response).toBeUndefined();
  await scene.answered(write, read);
  expect(codeOf(write)).toBe("UNKNOWN");
  expect(write.response?.error?.message).toContain("1 of the 2 other regions that zone /shared");
  expect(codeOf(read)).toBe("");
  scene.heal();
  const later = client.create("/shared/y", "text");
  await scene.answered(later);
  expect(later.response?.acks).toBe(2);
  await scene.until(
    "it is there as well",
    () => far.members[0]?.tree.get("/shared/x") !== undefined,
  );
});

test("where the zone says so, the error comes as soon as a region cannot be reached", async () => {
  const { scene, home, others } = await startFleet(6, { acks: "all", acksShort: "fail" });
  const client = await clientOf(scene, home, 2);
  scene.link(home.names, others[0]?.names ?? [], { cut: true });
  await scene.run(10_000);
  const write = client.create("/shared/x", "text");
  await scene.run(100);
  expect(codeOf(write)).toBe("UNKNOWN");
  scene.heal();
  await scene.run(5_000);
  const later = client.create("/shared/y", "text");
  await scene.answered(later);
  expect(codeOf(later)).toBe("");
  const got = client.get("/shared/y", Consistency.REGIONAL);
  await scene.answered(got);
  expect(textOf(got)).toBe("text");
});

test("a new leader and a region that restarts are no reason to fail", async () => {
  const { scene, home, others } = await startFleet(8, { acks: "all", acksShort: "fail" });
  const client = await clientOf(scene, home, 2);
  const [near] = others;
  const leader = await near?.led();
  near?.crash(leader?.place.node ?? "");
  await scene.run(300);
  const first = client.create("/shared/x");
  await scene.answered(first);
  expect([codeOf(first), first.response?.acks]).toEqual(["", 2]);
  const old = await home.led();
  home.crash(old.place.node);
  await scene.until("another leads", () => home.leader !== undefined);
  const later = new SessionClient(scene, "later", 3, 60_000);
  await later.open(home.leader?.place.node ?? "");
  const second = later.create("/shared/y");
  await scene.answered(second);
  expect([codeOf(second), second.response?.acks]).toEqual(["", 2]);
});

test("a table that asks for more regions than there are is refused", async () => {
  const { scene, global } = await startFleet(7, { acks: 2 });
  const operator = await clientOf(scene, global, 3);
  const refusals = [
    [3, "only 2 of 3 regions can acknowledge"],
    [0, "acks must be async, all or a number"],
    ["some", "acks must be async, all or a number"],
  ] as const;
  for (const [acks, message] of refusals) {
    const table = [
      { prefix: "/meridian", consistency: "strict" },
      { prefix: "/shared", consistency: "eventual", acks },
    ];
    const write = operator.set("/meridian/zones", JSON.stringify(table));
    await scene.answered(write);
    expect(codeOf(write)).toBe("BAD_ARGUMENTS");
    expect(write.response?.error?.message).toContain(message);
  }
});

test("a member that answers for a write with a ticket waits for the acks too", async () => {
  const { scene, home, others } = await startFleet(1, { acks: 1 });
  const leader = await home.led();
  const ticket = { ...leader.replica.ticket!, number: ticketBase + 1 };
  const send = async ({ sessions }: typeof leader, isApplied: boolean) => {
    const request = { create: { path: "/regions/eu-west/a" } };
    const call = ForwardedCall.decode(
      ForwardedCall.encode({ request, ticket: { ...ticket, isApplied } }),
    );
    const sender = { address: "apac-1", signal: new AbortController().signal, deadlineMs: 500 };
    return (await scene.clock.settled(sessions.calls.answerForwarded(call, sender))).response;
  };
  for (const { names } of others) scene.link(home.names, names, { cut: true });
  await send(leader, false);
  expect((await send(home.followers[0]!, true)).error?.message).toMatch(/kept by 0 of the 1/);
  scene.heal();
  await scene.run(3_000);
  expect((await send(home.followers[0]!, true)).acks).toBeGreaterThan(0);
});
