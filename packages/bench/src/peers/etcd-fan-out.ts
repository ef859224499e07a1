import { driveFanOut } from "../load/fan-out.ts";
import { inParallel } from "../load/parallel.ts";
import type { LoadResult } from "../workload.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { methods, putRequest, watchNewsOf, watchRequest } from "./etcd-messages.ts";
import { type EtcdPlan, keyName } from "./etcd-plan.ts";
import { valueOf } from "./etcd-senders.ts";

/** Maximum number of watches opened concurrently. */
const openingsMax = 300;

/** Changes one key from a dedicated client, and watches it with one stream per watcher. */
export function fanOut(
  clients: readonly EtcdClient[],
  writer: EtcdClient,
  { prefix, workload }: EtcdPlan,
  onMeasuring: () => void,
): Promise<LoadResult> {
  const key = keyName(prefix, 0);
  const watching = watchRequest(key);
  const change = putRequest(key, valueOf(workload.valueBytes));
  return driveFanOut({
    workload,
    onMeasuring,
    watch: (onEvent) =>
      inParallel(workload.watchers ?? 1, openingsMax, async (index) => {
        const client = clients[index % clients.length];
        if (client === undefined) throw new RangeError("there are no connections");
        await watch(client, watching, () => onEvent());
      }),
    change: async () => {
      await writer.ask(methods.put, change);
    },
  });
}

/** Starts a watch. Resolves when the server confirms it. */
export function watch(
  client: EtcdClient,
  request: Buffer,
  onEvent: (valueBytes: number) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const send = client.stream(methods.watch, (message) => {
      const { isCreated, isCanceled, events } = watchNewsOf(message);
      if (isCanceled) reject(new Error("the server cancelled a watch"));
      if (isCreated) resolve();
      for (const { kv } of events) onEvent(kv?.value.length ?? 0);
    });
    send(request);
  });
}
