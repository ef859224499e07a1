import { driveFanOut } from "../load/fan-out.ts";
import { inParallel } from "../load/parallel.ts";
import { servePlans } from "../load/serve.ts";
import type { Workload } from "../workload.ts";
import { RawZookeeperSession } from "./zookeeper-session.ts";

/** The task that the watcher loader runs. */
export interface ZookeeperWatchersPlan {
  readonly addresses: readonly string[];
  /** The node that is watched and changed. */
  readonly path: string;
  readonly workload: Workload;
}

/** Maximum number of sessions opened concurrently. */
const openingsMax = 300;

servePlans(async ({ addresses, path, workload }: ZookeeperWatchersPlan, { onMeasuring }) => {
  const open = (index: number, onEvent: () => void): Promise<RawZookeeperSession> =>
    RawZookeeperSession.open(addresses[index % addresses.length] ?? "", onEvent, onLost);
  const writer = await open(0, () => {});
  const value = Buffer.alloc(workload.valueBytes, "x");
  return await driveFanOut({
    workload,
    onMeasuring,
    watch: (onEvent) =>
      inParallel(workload.watchers ?? 1, openingsMax, async (index) => {
        const session = await open(index, onEvent);
        await session.watch(path);
      }),
    change: () => writer.setData(path, value),
  });
});

/** Exits the process, because the results would cover too few watchers. */
function onLost(): void {
  process.stderr.write("a session was lost\n");
  process.exit(1);
}
