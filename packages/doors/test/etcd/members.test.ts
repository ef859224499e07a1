import { expect, onTestFinished, test, vi } from "vitest";
import { RawClient } from "./support/client.ts";
import { openDoors } from "./support/live-door.ts";

const soon = { timeout: 20_000 };

test("a removed member leaves the member list, and its door ends its watches", async () => {
  const live = await openDoors();
  onTestFinished(() => live.close());
  await live.change({ add: [{ node: "x4", address: "x4:7400" }] });
  const { door } = await live.start("x4");
  const [client, other] = [new RawClient(live.doors[0]!.address), new RawClient(door.address)];
  onTestFinished(() => [client, other].forEach((each) => each.close()));
  const listed = () => client.call("Cluster/MemberList", {});
  const listOf = (...names: string[]) => ({
    message: { members: names.map((name) => ({ name })) },
  });
  await expect.poll(listed, soon).toMatchObject(listOf("us-west-1", "x4"));
  const watch = other.exchange("Watch/Watch");
  watch.send({ create_request: { key: "YQ==" } });
  await expect.poll(() => watch.messages.length, soon).toBe(1);
  await live.change({ remove: ["x4"] });
  await expect.poll(listed, soon).toMatchObject(listOf("us-west-1"));
  await expect.poll(() => watch.ending, soon).toContain("try another member");
});

test("a store cannot move the leader that it shares with its neighbours", async () => {
  const live = await openDoors(3);
  onTestFinished(() => live.close());
  const clients = live.doors.map(({ address }) => new RawClient(address));
  onTestFinished(() => clients.forEach((each) => each.close()));
  const statuses = () =>
    Promise.all(
      clients.map(async (client) => {
        const answer = await client.call("Maintenance/Status", {});
        const { header, leader } = answer.ok ? answer.message : {};
        return { client, leader, id: (header as { member_id: string }).member_id };
      }),
    );
  const plainIds = (await statuses()).map(({ id }) => id);
  for (const { tree } of live.members) vi.spyOn(tree.stores, "at").mockReturnValue({} as never);
  const before = await statuses();
  const { client, leader } = before.find((it) => it.id === it.leader)!;
  const listed = () => client.call("Cluster/MemberList", {});
  const members = before.map(({ id }) => ({ ID: id }));
  await expect.poll(listed, soon).toMatchObject({ message: { members } });
  const move = (targetID: unknown) => client.call("Maintenance/MoveLeader", { targetID });
  for (const id of plainIds)
    expect(await move(id)).toMatchObject({ text: "etcdserver: bad leader transferee" });
  expect(await move(leader)).toMatchObject({ ok: true });
  expect(await move(before.find(({ id }) => id !== leader)?.id)).toMatchObject({ code: 12 });
  expect((await statuses()).map((it) => it.leader)).toEqual([leader, leader, leader]);
});
