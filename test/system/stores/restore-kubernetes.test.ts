/** The steps of docs/front-doors/restore-a-store.md, under a running kube-apiserver. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, test } from "vitest";

import { ControlPlane, missingKubernetes } from "../../programs/kubernetes/control-plane.ts";
import { collection, configMap, createNamespace } from "../../programs/kubernetes/objects.ts";
import { missingStorage, Storage } from "../../programs/kubernetes/storage.ts";
import { until } from "../support/condition.ts";
import { program } from "../support/program.ts";
import { Gateway } from "./gateway.ts";
import { etcdctl, LineProgram } from "./line-program.ts";
import { StorePlatform } from "./store-platform.ts";

const [maps, events] = [collection("shop", "configmaps"), collection("shop", "events")];

/** Fills a real etcd through an API server, saves it, and returns the objects. */
async function saveCluster({ scratch }: StorePlatform, plane: ControlPlane, file: string) {
  await using etcd = await Storage.start(scratch, "etcd");
  const { client, process } = await plane.startApiServer("old", [etcd.address]);
  await createNamespace(client, "shop");
  for (const name of ["cart", "prices"]) await client.call("POST", maps, configMap(name, name));
  // An event is stored with a lease.
  await client.call("POST", events, {
    metadata: { name: "opened" },
    involvedObject: { namespace: "shop" },
  });
  const objects = [await client.list(maps), await client.list(events)];
  await process.stop();
  expect(await etcdctl(etcd.address, "snapshot", "save", file).ended).toBe(0);
  return objects;
}

/** Writes and reads a store until some work has ended. */
async function useDuring(door: Gateway, work: Promise<unknown>): Promise<void> {
  const ended = work.then(() => true);
  do {
    const revision = await door.put("/own/key", "");
    expect(await door.list("/own/", { revision })).toMatchObject([{ mod_revision: `${revision}` }]);
  } while (!(await Promise.race([ended, pause(10, false)])));
}

test("Kubernetes comes from etcd's snapshot, and returns to the moment before a mistake", async ({
  skip,
}) => {
  const missing = missingKubernetes ?? missingStorage("etcd");
  skip(missing !== undefined, `needs ${missing}`);
  await using platform = await StorePlatform.start({
    regions: { eu: { voters: 1 } },
    processes: { eu: ["eu-1"] },
  });
  await using plane = new ControlPlane(platform.scratch);
  const [file, backups] = [
    join(platform.scratch.path, "etcd.db"),
    join(platform.scratch.path, "backups"),
  ];
  const imported = await saveCluster(platform, plane, file);
  const neighbour = new Gateway((await platform.create("neighbour", "etcd"))("eu-1"));
  const creating = platform.must("store", "create", "cluster", "--from-snapshot", file);
  await useDuring(neighbour, creating);
  const door = new Gateway((await creating).trim().split(" ").at(-1) ?? "");
  const { client, process: server } = await plane.startApiServer("new", [door.address]);
  const objects = async (query = "") => [
    await client.list(maps + query),
    await client.list(events + query),
  ];
  expect(await objects()).toEqual(imported);

  const follow = [
    "backup",
    "create",
    "--to",
    backups,
    "--follow",
    "--endpoints",
    platform.endpoints.join(),
  ];
  using backup = new LineProgram(process.execPath, [program, ...follow]);
  await backup.printed("meridian:");
  await client.call("PATCH", `${maps}/prices`, { data: { v: "raised" } });
  const [before, leased] = [await objects(), await door.list("/registry/events/shop/")];
  const moment = new Date();
  await until("the moment has passed", 1_000, () => Date.now() > +moment + 1 || undefined);
  for (const path of [maps, events]) await client.call("DELETE", path);
  const last = await client.call("POST", maps, configMap("stray", ""));

  const restore = ["store", "restore", "cluster", "--from", backups, "--at", moment.toISOString()];
  const plan = await until("the backup has the moment", 60_000, () =>
    platform.must(...restore, "--dry-run"),
  );
  expect(plan).toMatch(
    /created {2}\/registry\/configmaps\/shop\/cart\n[^]*deleted {2}\S+shop\/stray/,
  );
  expect(await client.list(maps)).toHaveLength(1);
  await useDuring(neighbour, platform.must(...restore, "--yes"));
  // The API server may refuse a list while it refills its cache. Its first answer must be right.
  expect(await until("the API server lists", 60_000, () => objects())).toEqual(before);
  expect(await until("its cache lists", 60_000, () => objects("?resourceVersion=0"))).toEqual(
    before,
  );
  expect(leased[0]?.lease).toBeDefined();
  expect(await door.list("/registry/events/shop/")).toEqual(leased);
  const next = await client.call("PATCH", `${maps}/cart`, { data: { v: "full" } });
  expect(Number(next.metadata.resourceVersion)).toBeGreaterThan(
    Number(last.metadata.resourceVersion),
  );
  expect(server.isRunning).toBe(true);
}, 600_000);
