import { checksumOf } from "./container.ts";
import type { Fleet } from "./fleet.ts";
import { configName, labelsOf, type PodSet, podSpec } from "./pod.ts";

const storage = "20Gi";

/**
 * Builds a headless Service, a StatefulSet and a PodDisruptionBudget for each set of nodes. A pod
 * uses its own name to look up its configuration in the fleet file.
 */
export function manifests(fleet: Fleet, sets: readonly PodSet[], image: string): readonly object[] {
  return [
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: configName, labels: labelsOf("fleet") },
      data: { "fleet.yaml": fleet.text },
    },
    ...sets.flatMap((set) => setManifests(fleet, set, image)),
  ];
}

/**
 * Builds values for the chart in `deploy/helm/meridian`, which runs the same pods as `manifests`.
 */
export function helmValues(fleet: Fleet, sets: readonly PodSet[], image: string): object {
  const values = sets.map((set) => ({
    name: set.name,
    replicas: set.replicas,
    keepsData: set.dataPath !== undefined,
    ports: set.ports,
    pod: podSpec(set, image),
  }));
  return { image, sets: values, fleet: fleet.text };
}

function setManifests(fleet: Fleet, set: PodSet, image: string): readonly object[] {
  const labels = labelsOf(set.name);
  const metadata = { name: set.name, labels };
  const annotations = { "checksum/fleet": checksumOf(fleet) };
  return [
    {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: {
        clusterIP: "None",
        // Members must discover each other before they are ready.
        publishNotReadyAddresses: true,
        selector: labels,
        ports: set.ports,
      },
    },
    {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata,
      spec: { maxUnavailable: 1, selector: { matchLabels: labels } },
    },
    {
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      metadata,
      spec: {
        serviceName: set.name,
        replicas: set.replicas,
        // Nodes are numbered from 1.
        ordinals: { start: 1 },
        podManagementPolicy: "Parallel",
        // The controller's own rollout ignores a voter with a lower number that is down, so
        // `fleet upgrade` deletes the pods. The null lets a patch clear the earlier default.
        updateStrategy: { type: "OnDelete", rollingUpdate: null },
        selector: { matchLabels: labels },
        template: { metadata: { labels, annotations }, spec: podSpec(set, image) },
        ...(set.dataPath === undefined ? {} : { volumeClaimTemplates: [dataClaim] }),
      },
    },
  ];
}

const dataClaim = {
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } },
};
