/** The process that sends one flood, and reports how it ended. */
import { etcdFloods } from "./etcd.ts";
import { type FloodEnd, type FloodOrder, floodSizes } from "./flood.ts";
import { gatewayFloods } from "./gateway.ts";
import { meridianFloods } from "./meridian.ts";
import { unaryFloods } from "./unary.ts";
import { zookeeperFloods } from "./zookeeper.ts";

const floods = {
  meridian: meridianFloods,
  unary: unaryFloods,
  zookeeper: zookeeperFloods,
  etcd: etcdFloods,
  gateway: gatewayFloods,
};

async function send({ protocol, kind, address }: FloodOrder): Promise<FloodEnd> {
  const startedMs = performance.now();
  const requests = (await floods[protocol][kind]?.(address, floodSizes[kind])) ?? [];
  const failures: Record<string, number> = {};
  for (const result of await Promise.allSettled(requests)) {
    if (result.status === "fulfilled") continue;
    const { message, code = message } = result.reason as Error & { readonly code?: string };
    failures[code] = (failures[code] ?? 0) + 1;
  }
  return { tookMs: Math.round(performance.now() - startedMs), failures };
}

process.once("message", (order: FloodOrder) => {
  void send(order).then((end) => process.send?.(end, () => process.exit(0)));
});
process.once("disconnect", () => process.exit(0));
process.send?.("ready");
