/** Briefly runs each of the real systems that Meridian is compared with. */
import { expect, test, type TestContext } from "vitest";

import { etcdStarter, startEtcd } from "../../src/peers/etcd.ts";
import { startZookeeper, zookeeperStarter } from "../../src/peers/zookeeper.ts";
import type { Starter } from "../../src/system.ts";
import { asked, tryOut, type TryOut } from "./try-out.ts";

test("ZooKeeper does every workload, outlives its leader, and leaves nothing", async (context) => {
  await skipWithout(context, zookeeperStarter);
  expect(faultsOf(await tryOut(startZookeeper))).toEqual([]);
});

test("etcd does every workload, outlives its leader, and leaves nothing", async (context) => {
  await skipWithout(context, etcdStarter);
  expect(faultsOf(await tryOut(startEtcd))).toEqual([]);
});

async function skipWithout(context: TestContext, starter: Starter): Promise<void> {
  const found = await starter.find();
  context.skip(!found.installed, `needs ${starter.name}: ${found.installed ? "" : found.reason}`);
}

/** Lists the expectations that a trial run failed to meet. */
function faultsOf({ results, measured, leaders, last, processes }: TryOut): readonly string[] {
  const { create, "paced-write": paced, "fan-out": told } = results;
  const loops = [results.write, results.read, results["strict-read"], last];
  const due = asked.ratePerSecond * paced.seconds;
  const right: Readonly<Record<string, boolean>> = {
    "no operation fails": [...Object.values(results), last].every(({ failures }) => failures === 0),
    "every measurement is reported": measured === Object.keys(results).length + 1,
    "all keys are created": create.operations === asked.keys,
    "loops go round": loops.every(({ operations }) => operations > asked.outstanding),
    "the lock is handed on": results.lock.operations > 1,
    "loops cost time": loops.every(({ processorMs }) => processorMs > 0),
    "latencies are in order": loops.every(
      ({ latencyUs: { p50, p99, max } }) => p50 > 0 && p50 <= p99 && p99 <= max,
    ),
    "pace is kept": Math.abs(paced.operations - due) < due / 3,
    "all watchers are told of all": told.operations === asked.watchers * asked.changes,
    "another server leads":
      leaders.length === new Set(leaders).size && !leaders.includes(undefined),
    "three servers run": processes[0] === 3,
    "none is left": processes[1] === 0,
  };
  return Object.keys(right).filter((property) => right[property] !== true);
}
