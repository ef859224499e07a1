import { expect, onTestFinished, test } from "vitest";
import { JuteWriter } from "../../src/zookeeper/jute/writer.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import { pathWatch } from "../../src/zookeeper/protocol/record.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { RawClient, request } from "../support/raw-zookeeper.ts";

test("requests that wait for a rate limit do not keep a silent client's session", async () => {
  const limits = { callers: { default: { operationsPerSecond: 1 } } };
  const live = await openZookeeperDoors(1, undefined, { limits });
  const client = new RawClient(live.addresses);
  onTestFinished(() => live.close());
  onTestFinished(() => client.close());
  client.timeoutMs = 2_000;
  await client.greet();
  const to = new JuteWriter();
  pathWatch.write(to, { path: "/", watch: false });
  const body = to.packet().subarray(4);
  for (let id = 1; id <= 200; id += 1) client.send(request(id, opcode.exists, body));
  expect([...live.tree.sessions()]).toHaveLength(1);
  await expect.poll(() => [...live.tree.sessions()], { timeout: 100_000 }).toEqual([]);
});
