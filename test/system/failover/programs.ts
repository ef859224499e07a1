import assert from "node:assert/strict";
import { join } from "node:path";

import { ControlPlane } from "../../programs/kubernetes/control-plane.ts";
import { collection, configMap, own } from "../../programs/kubernetes/objects.ts";
import { PatroniMember } from "../backends/patroni-member.ts";
import { LineProgram } from "../stores/line-program.ts";
import { until } from "../support/condition.ts";
import { printFigure } from "../support/figures.ts";
import { Sites } from "./sites.ts";
import { Writers } from "./writers.ts";

const path = collection("kube-system", "configmaps");
/** Enough Patroni cycles to outlast a lease: `ttl` is 20 s and `loop_wait` is 2 s. */
const cyclesPerLease = 12;

/** The leader's region falls silent under kube-apiserver at a voter, and the others in asia. */
export async function programs(curatorClasses: string): Promise<void> {
  await using sites = await Sites.start();
  await using plane = new ControlPlane(sites.scratch);
  await using patroni = new PatroniMember(sites.scratch, "a", 5_432);
  const source = join(import.meta.dirname, "curator-writer.java");
  const door = sites.address("asia", "zookeeper");
  using curator = new LineProgram("java", [
    "-cp",
    curatorClasses,
    source,
    door,
    sites.scratch.path,
  ]);
  const [{ client }] = await Promise.all([
    plane.startApiServer("api", [sites.address("europe", "etcd")]),
    patroni.runAt([sites.address("asia", "etcd")], "leader"),
    curator.printed("turn 0"),
  ]);
  const [events, versions] = [await client.watch(path, own), [] as string[]];
  const writers = new Writers();
  writers.add("kube-apiserver", async () => {
    const { metadata } = await client.call("POST", path, configMap(`map-${versions.length}`, ""));
    versions.push(metadata.resourceVersion);
  });
  await sites.leadFromEast();
  await writers.untilAllWrite();
  const storageErrors = () => client.metric("etcd_request_errors_total");
  const before = { lines: patroni.log.length, errors: await storageErrors() };

  await sites.change("east", "cut");
  // Patroni's own cycle may miss the pause, so it also gets a request that reads the store.
  await Promise.all([patroni.control("list"), patroni.untilCycles(cyclesPerLease, "leader")]);
  for (const [name, longestMs] of await writers.untilAllWrite())
    printFigure(`longest write of ${name}`, `${Math.round(longestMs)} ms`);
  await writers.stop();

  assert.deepEqual([writers.failures, await storageErrors()], [[], before.errors]);
  await until("the watch is current", 30_000, () => events.length >= versions.length || undefined);
  const heard = events.map(({ object }) => object.metadata.resourceVersion);
  assert.deepEqual(heard, versions);
  assert.doesNotMatch(patroni.log.slice(before.lines).join("\n"), /ERROR|WARNING|demot/);
  await curator.printed(`turn ${curator.output.split("turn ").length}`);
  assert.doesNotMatch(curator.output, /SUSPENDED|LOST|Exception/);
}
