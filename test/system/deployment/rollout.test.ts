/** A real controller manager gets a new image while a voter is down. The test is the kubelet. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import type { ApiClient } from "../../programs/kubernetes/api-client.ts";
import { ControlPlane, missingKubernetes } from "../../programs/kubernetes/control-plane.ts";
import { Storage } from "../../programs/kubernetes/storage.ts";
import { until } from "../support/condition.ts";
import { meridianOk } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { type Manifest, manifestsIn } from "./page.ts";

const fleet = `platform: shop
address: "{node}.{set}.shop.svc.cluster.local:7400"
regions: { eu: { voters: 3 } }
`;

/** Renders the fleet with an image, and returns its StatefulSet. */
async function rendered(scratch: Scratch, image: string): Promise<Manifest> {
  const [file, out] = [join(scratch.path, "fleet.yaml"), join(scratch.path, image)];
  writeFileSync(file, fleet);
  await meridianOk(["fleet", "render", file, "--to", out, "--image", image]);
  const objects = manifestsIn(readFileSync(join(out, "kubernetes/eu.yaml"), "utf8"));
  return objects.find(({ kind }) => kind === "StatefulSet") as Manifest;
}

/** A namespace with the set `eu`, whose pod `eu-1` never becomes ready. */
async function namespace(client: ApiClient, name: string, set: Manifest) {
  const [core, apps] = ["/api/v1", "/apis/apps/v1"].map((api) => `${api}/namespaces/${name}`);
  await client.call("POST", "/api/v1/namespaces", { metadata: { name } });
  await client.call("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
  await client.call("POST", `${apps}/statefulsets`, set);
  /** Makes the other pods ready, and returns the image of each pod. */
  const images = async (): Promise<string> => {
    const pods = await client.list(`${core}/pods`);
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    for (const pod of pods.filter(({ metadata }) => metadata.name !== "eu-1")) {
      // A conflict with the controller is made up for by the next call.
      await client.ask("PUT", `${core}/pods/${pod.metadata.name}/status`, { ...pod, status });
    }
    return pods.map(({ spec }) => /"image":"(\w+)"/.exec(JSON.stringify(spec))?.[1]).join(" ");
  };
  return {
    images,
    runs: (wanted: string) =>
      until(`${name} runs ${wanted}`, 60_000, async () => (await images()) === wanted || undefined),
    /** Merges a set into the existing one, as `kubectl apply` does. */
    apply: (next: Manifest) => client.call("PATCH", `${apps}/statefulsets/eu`, next),
    isObserved: async () =>
      (await client.ask("GET", `${apps}/statefulsets/eu`)).text.includes('"observedGeneration":2'),
    deletePod: (pod: string) => client.call("DELETE", `${core}/pods/${pod}`),
  };
}

test("a new image takes no second voter, and reaches a pod that is deleted", async ({ skip }) => {
  skip(missingKubernetes !== undefined, missingKubernetes);
  await using scratch = new Scratch("rollout");
  await using storage = await Storage.start(scratch, "Meridian");
  await using plane = new ControlPlane(scratch);
  const server = await plane.startApiServer("api", [storage.address]);
  plane.startControllers(server, { controllers: "statefulset" });
  const [first, next] = [await rendered(scratch, "old"), await rendered(scratch, "new")];
  // Sets of earlier releases have no strategy.
  const rolling = (set: Manifest) => ({ ...set, spec: { ...set.spec, updateStrategy: undefined } });
  const [fresh, earlier, control] = await Promise.all([
    namespace(server.client, "fresh", first),
    namespace(server.client, "earlier", rolling(first)),
    namespace(server.client, "control", rolling(first)),
  ]);
  for (const each of [fresh, earlier, control]) await each.runs("old old old");

  for (const each of [fresh, earlier]) {
    await each.apply(next);
    await until("the controller acts", 60_000, async () => (await each.isObserved()) || undefined);
  }
  await control.apply(rolling(next));
  await control.runs("new new new");

  for (const each of [fresh, earlier]) {
    expect(await each.images()).toBe("old old old");
    await each.deletePod("eu-1");
    await each.runs("new old old");
  }
});
