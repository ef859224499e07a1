/** kube-apiserver and Curator run through the moves of their stores, whose old home then dies. */
import { join } from "node:path";
import { expect, test } from "vitest";

import { ControlPlane, missingKubernetes } from "../../programs/kubernetes/control-plane.ts";
import { collection, configMap, own } from "../../programs/kubernetes/objects.ts";
import { curatorClasses } from "../doors/curator.ts";
import { until } from "../support/condition.ts";
import { Gateway } from "./gateway.ts";
import { LineProgram } from "./line-program.ts";
import { StorePlatform, threeHomes } from "./store-platform.ts";

test("kube-apiserver keeps its watches and leases, and no version falls", async (context) => {
  context.skip(missingKubernetes !== undefined, `needs ${missingKubernetes}`);
  await using platform = await StorePlatform.start(threeHomes);
  await using plane = new ControlPlane(platform.scratch);
  const doorAt = await platform.create("cluster", "etcd", "--home", "eu");
  const { client } = await plane.startApiServer("api", [doorAt("eu-1"), doorAt("us-1")]);
  const path = collection("kube-system", "configmaps");
  // An event is stored with a lease.
  const event = { metadata: { name: "seen" }, involvedObject: { namespace: "kube-system" } };
  await client.call("POST", collection("kube-system", "events"), event);
  const door = new Gateway(doorAt("us-1"));
  const leased = await door.list("/registry/events/kube-system/");
  expect(leased[0]?.lease).toBeDefined();

  const [events, versions] = [await client.watch(path, own), [] as string[]];
  const write = async (): Promise<void> => {
    const { metadata } = await client.call("POST", path, configMap(`map-${versions.length}`, ""));
    versions.push(metadata.resourceVersion);
  };
  const state = { isMoving: true };
  const writing = (async () => {
    while (state.isMoving) await write();
  })();
  const moving = platform.must("store", "move", "cluster", "--to", "america");
  await Promise.all([writing, moving.finally(() => (state.isMoving = false))]);
  await platform.stop("eu");
  await until("the API server reads again", 60_000, () => client.list(`${path}?${own}`));
  await write();

  expect(versions).toEqual([...new Set(versions)].toSorted((a, b) => Number(a) - Number(b)));
  await until("the watch is current", 60_000, () => events.length >= versions.length || undefined);
  expect(events.map(({ object }) => object.metadata.resourceVersion)).toEqual(versions);
  expect(await door.list("/registry/events/kube-system/")).toEqual(
    expect.arrayContaining([...leased]),
  );
}, 600_000);

test("Curator keeps its sessions, its lock and its place in the queue", async (context) => {
  await using platform = await StorePlatform.start(threeHomes);
  const classes = await curatorClasses(platform.scratch, context);
  const doorAt = await platform.create("locks", "zookeeper", "--home", "eu");
  const [source, doors] = [join(import.meta.dirname, "curator-holder.java"), ["eu-1", "us-1"]];
  using curator = new LineProgram("java", ["-cp", classes, source, doors.map(doorAt).join()]);
  await curator.printed("ready");
  await platform.must("store", "move", "locks", "--to", "america");
  await platform.stop("eu");
  curator.tell("release");
  await curator.printed("the waiter has the lock");
  expect(curator.output).toMatch(/releasing 2 true\n(?:.*\n)*the waiter has the lock/);
  expect(curator.output).not.toMatch(/LOST|FAILED/);
}, 600_000);
