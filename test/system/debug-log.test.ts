/** What a node logs at the level `debug`. */
import { expect, test } from "vitest";

import { base64, callEtcd } from "./backends/real-etcd.ts";
import { Gateway } from "./stores/gateway.ts";
import { openSession } from "./stores/zookeeper-client.ts";
import { Cluster, type Server } from "./support/cluster.ts";
import { until } from "./support/condition.ts";
import { meridianOk } from "./support/program.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

test("the level debug tells of refusals, connections and compactions, but of no data", async () => {
  await using scratch = new Scratch("debug-log");
  const port = await claimPorts("servers");
  await using cluster = await Cluster.start(scratch, 1, {
    doors: { ports: `${port}-${port + 1}` },
  });
  const [node] = cluster.nodes as [Server];
  const must = (line: string) =>
    meridianOk([...line.split(" "), "--endpoints", node.address, "--region", "local"]);
  await must(`store create kv --protocol etcd --quota 1KiB --port ${port}`);
  await must(`store create zoo --protocol zookeeper --port ${port + 1}`);
  const client = await cluster.client();
  const etcd = new Gateway(`127.0.0.1:${port}`);
  const debugLines = () => node.output.split("\n").filter((line) => line.includes('"level":20'));
  const logged = (line: RegExp) =>
    until(`${line}`, 30_000, () => line.exec(node.output) ?? undefined);
  const work = async (): Promise<void> => {
    const revision = await etcd.put("/marked-key", "marked-value");
    await etcd.must("kv/compaction", { revision });
    const large = { key: base64("/marked-key"), value: base64("marked-value".repeat(100)) };
    await expect(callEtcd(`127.0.0.1:${port}`, "kv/put", large)).rejects.toThrow("space exceeded");
    await expect(client.get("/regions/local/marked-key")).rejects.toThrow("marked-key");
    using session = await openSession(`127.0.0.1:${port + 1}`);
    await session.ask("delete", "/marked-key", -1);
  };

  await work();
  expect(debugLines()).toEqual([]);

  await must("log-level debug");
  await work();
  const from = String.raw`"client":"127\.0\.0\.1:\d+"`;
  for (const line of [
    `"store":"kv",${from},"way":"etcd-json","operation":"set","code":"QUOTA_EXCEEDED"`,
    `"store":"zoo",${from},"way":"zookeeper","operation":"delete","code":"NO_NODE"`,
    `${from},"way":"session","operation":"get","code":"NO_NODE","msg":"refused a request"`,
    `"store":"zoo",.*${from},"msg":"a connection to a door opened"`,
    `"store":"zoo",.*${from},"msg":"a connection to a door closed"`,
    String.raw`"store":"kv","revision":\d+,"msg":"a store was compacted"`,
  ])
    await logged(new RegExp(line));
  expect(debugLines().join("\n")).not.toMatch(/marked|bWFya2Vk|L21hcmtlZ/);

  await must("log-level --reset");
  await logged(/"from":"debug","to":"info"/);
  const { length } = debugLines();
  await work();
  expect(debugLines()).toHaveLength(length);
});
