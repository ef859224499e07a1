/** Two Kubernetes clusters, each on a strict root in a group of its own continent. */
import { expect, test } from "vitest";

import type { ApiClient } from "../../programs/kubernetes/api-client.ts";
import { ControlPlane, missingKubernetes } from "../../programs/kubernetes/control-plane.ts";
import { collection, configMap, own } from "../../programs/kubernetes/objects.ts";
import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { GroupedPlatform, type Plan, zoneOf } from "./grouped-platform.ts";

const path = collection("kube-system", "configmaps");

/** One door is at a group's member. The other is at a regional node, which relays to its group. */
const doors = { europe: "europe-secondary", america: "us-west" };
const plan: Plan = {
  groups: {
    global: ["us-east"],
    europe: ["eu-central", "eu-west", "us-west"],
    america: ["us-east", "us-west", "eu-west"],
  },
  regions: ["us-west"],
  zones: Object.keys(doors).map(zoneOf),
  doors: { [doors.europe]: { etcd: "/europe" }, [doors.america]: { etcd: "/america" } },
  failback: { dwellMs: 1_000 },
};

test("two Kubernetes clusters outlast the loss of their home regions", async (context) => {
  context.skip(missingKubernetes !== undefined, `needs ${missingKubernetes}`);
  await using scratch = new Scratch("group-kubernetes");
  await using platform = await GroupedPlatform.start(scratch, plan);
  await using plane = new ControlPlane(scratch);
  const starts = Object.entries(doors).map(async ([group, node]) => {
    await platform.untilLedFromHome(group);
    const { client } = await plane.startApiServer(group, [platform.address(node, "etcd")]);
    const before = await write(client, `${group}-before`);
    return { group, client, before };
  });
  const clusters = await Promise.all(starts);
  for (const { group } of clusters) await platform.untilLedFromHome(group);

  await Promise.all(["eu-central", "us-east"].map((home) => platform.kill(home)));

  for (const { group, client, before } of clusters) {
    const written = [...before, ...(await write(client, `${group}-since`))];
    const stored = await until("a list", 30_000, () => client.list(`${path}?${own}`));
    expect(stored.map(({ metadata }) => metadata.name)).toEqual(written);
    // This list comes from the API server's cache, which a watch at the door feeds.
    await until(`the cache of ${group} is current`, 30_000, async () => {
      expect(await client.list(`${path}?${own}&resourceVersion=0`)).toEqual(stored);
      return true;
    });
  }
});

/** Creates a few ConfigMaps, and returns their names. */
async function write(client: ApiClient, prefix: string): Promise<readonly string[]> {
  const names = [1, 2, 3, 4, 5].map((number) => `${prefix}-${number}`);
  for (const name of names) {
    await until(`${name} is created`, 60_000, async () => {
      const { status, text } = await client.ask("POST", `${path}?timeout=10s`, configMap(name, ""));
      // An earlier attempt may have succeeded without an answer.
      if (status === 201 || status === 409) return true;
      throw new Error(text);
    });
  }
  return names;
}
