import { expect, onTestFinished, test, vi } from "vitest";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { creation, RawClient } from "../support/raw-zookeeper.ts";

const hourMs = 3_600_000;

test("a session moves from door to door, whatever their clocks say", async () => {
  const live = await openZookeeperDoors(3);
  const addresses = live.addresses.split(",");
  const startMs = Date.now();
  const clock = vi.spyOn(Date, "now").mockReturnValue(startMs + hourMs);
  onTestFinished(() => clock.mockRestore());
  let client = new RawClient(addresses[0] ?? "");
  const { sessionId = 0, password } = (await client.greet()) ?? {};
  expect(await client.call(opcode.create, creation("/held", 1))).toMatchObject({ error: 0 });
  const timesMs = [startMs, startMs + 2 * hourMs, startMs - hourMs, startMs - hourMs, 0];
  for (const [turn, nowMs] of timesMs.entries()) {
    clock.mockReturnValue(nowMs);
    const earlier = client;
    client = new RawClient(addresses[(turn + 1) % addresses.length] ?? "");
    expect(await client.greet(sessionId, password)).toMatchObject({ sessionId });
    expect(await earlier.packet()).toBeUndefined();
    expect(await client.call(opcode.create, creation(`/at-${turn}`))).toMatchObject({ error: 0 });
  }
  expect(live.tree.session(sessionId)?.ephemerals.size).toBe(1);
  client.close();
  await live.close();
});
