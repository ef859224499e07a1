/** A ZooKeeper store of many small znodes. */
import { askZookeeper, zookeeperStateOf } from "@meridian/bench";
import { opcode } from "@meridian/doors/zookeeper-protocol";

import { type Field, openSession } from "../../system/stores/zookeeper-client.ts";
import { until } from "../../system/support/condition.ts";
import type { Cluster } from "./clusters.ts";
import { putOf } from "./pods.ts";
import type { Sheet } from "./sheet.ts";

/** One multi creates a folder and its children, which are this many znodes together. */
const perMulti = 250;
const anyone: Field = [[31, "world", "anyone"]];

export async function measureZnodes(cluster: Cluster, sheet: Sheet, count: number): Promise<void> {
  const addresses = await cluster.store("znodes", "zookeeper");
  const open = (at: number) => openSession(addresses[at] ?? "");
  for (const at of [1, 2]) (await until("it serves", 30_000, () => open(at)))[Symbol.dispose]();
  using first = await until("it serves", 30_000, () => open(0));
  await first.ask("create", "/services", "", anyone, 0);
  let next = 0;
  const lane = async (): Promise<void> => {
    using session = await open(0);
    while (next < count) {
      const [folder, length] = [`/services/team-${next}`, Math.min(perMulti, count - next)];
      next += length;
      const parts = Array.from({ length }, (_, at): Field[] => {
        const { key, value } = putOf(at === 0 ? folder : `${folder}/instance-${at}`, 100);
        sheet.writtenBytes += key.length + value.length;
        return [opcode.create, false, -1, key, value, anyone, 0];
      });
      const result = await session.ask("multi", ...parts.flat(), -1, true, -1);
      if (!Array.isArray(result)) throw new Error(`a multi failed: ${String(result)}`);
    }
    await session.ask("closeSession");
  };
  await sheet.phase("fill", () => Promise.all(Array.from({ length: 4 }, lane)));
  const state = zookeeperStateOf(await askZookeeper(addresses[2] ?? "", "srvr"));
  const at = state?.mode === "leader" ? 1 : 2;
  const ask = async (call: "sync" | "getAllChildrenNumber"): Promise<unknown> => {
    using session = await open(at);
    const result = await session.ask(call, "/services");
    return Array.isArray(result) ? result[0] : undefined;
  };
  const check = async () => sheet.expect("znodes", await ask("getAllChildrenNumber"), count);
  await sheet.comebacks(at, () => ask("sync"), check);
}
