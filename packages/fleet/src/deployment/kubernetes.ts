import { parseAddress } from "@meridian/input";
import { allocatorEnvironment } from "@meridian/server/process";
import { tierOf } from "@meridian/server/topology";

import type { Fleet, FleetNode } from "./fleet.ts";

/** Names that all manifests share. */
const configName = "meridian-fleet";
const secretName = "meridian-certificates";
const image = "meridian:latest";
const storage = "20Gi";
/** Startup probes for one hour, ten seconds apart. A node is unresponsive while it restores. */
const startProbes = 360;

/**
 * Manifests for Kubernetes: for each set of nodes a headless Service, a StatefulSet and a
 * PodDisruptionBudget. A pod finds its configuration in the fleet file by its name, so addresses
 * are `{node}.{set}.NAMESPACE.svc.cluster.local:PORT`. `region` leaves out the nodes of other
 * regions, whose clusters get manifests of their own.
 */
export function manifests(fleet: Fleet, region?: string): readonly object[] {
  const nodes = fleet.nodes.filter((node) => region === undefined || node.region === region);
  const sets = setsOf(nodes);
  return [
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: configName, labels: labelsOf("fleet") },
      data: { "fleet.yaml": fleet.text },
    },
    ...[...sets].flatMap(([set, members]) => setManifests(fleet, set, members)),
  ];
}

/** The nodes of a fleet by set, in the order of the file. */
export function setsOf(nodes: readonly FleetNode[]): Map<string, FleetNode[]> {
  const sets = new Map<string, FleetNode[]>();
  for (const node of nodes) sets.set(node.set, [...(sets.get(node.set) ?? []), node]);
  return sets;
}

function setManifests(fleet: Fleet, set: string, members: readonly FleetNode[]): readonly object[] {
  const [first] = members;
  if (first === undefined) return [];
  const { port = 7400 } = parseAddress(first.address) ?? {};
  const labels = labelsOf(set);
  const metadata = { name: set, labels };
  return [
    {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: {
        clusterIP: "None",
        // Members find each other before they are ready.
        publishNotReadyAddresses: true,
        selector: labels,
        ports: [{ name: "grpc", port }],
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
        serviceName: set,
        replicas: members.length,
        // Nodes are counted from 1.
        ordinals: { start: 1 },
        podManagementPolicy: "Parallel",
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: podSpec(fleet, first, port) },
        ...(tierOf(first.role) === "edge" ? {} : { volumeClaimTemplates: [dataClaim] }),
      },
    },
  ];
}

const dataClaim = {
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } },
};

function podSpec({ document }: Fleet, { role }: FleetNode, port: number): object {
  const { certificates, metrics } = document;
  const isSecure = certificates !== "off";
  const data = document.data.replace(/\/?\{.*$/, "");
  const metricsPort = metrics === undefined ? undefined : parseAddress(metrics)?.port;
  const mounts = [
    { name: "fleet", mountPath: "/etc/meridian/fleet" },
    ...(isSecure ? [{ name: "certificates", mountPath: certificates, readOnly: true }] : []),
    ...(tierOf(role) === "edge" ? [] : [{ name: "data", mountPath: data }]),
  ];
  const probe = (path: string): object => ({ httpGet: { path, port: "metrics" } });
  const probes =
    metricsPort === undefined
      ? { readinessProbe: { tcpSocket: { port: "grpc" } } }
      : {
          startupProbe: { ...probe("/livez"), failureThreshold: startProbes },
          readinessProbe: probe("/readyz"),
          livenessProbe: probe("/livez"),
        };
  const ports = [
    { name: "grpc", containerPort: port },
    ...(metricsPort === undefined ? [] : [{ name: "metrics", containerPort: metricsPort }]),
  ];
  return {
    terminationGracePeriodSeconds: 30,
    containers: [
      {
        name: "meridian",
        image,
        args: ["server", "--fleet", "/etc/meridian/fleet/fleet.yaml", "--node", "$(NODE)"],
        env: [
          { name: "NODE", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
          ...Object.entries(allocatorEnvironment).map(([name, value]) => ({ name, value })),
        ],
        ports,
        ...probes,
        resources: { requests: { cpu: "500m", memory: "512Mi" } },
        volumeMounts: mounts,
      },
    ],
    volumes: [
      { name: "fleet", configMap: { name: configName } },
      ...(isSecure ? [{ name: "certificates", secret: { secretName, defaultMode: 0o400 } }] : []),
    ],
  };
}

function labelsOf(set: string): Readonly<Record<string, string>> {
  return { "app.kubernetes.io/name": "meridian", "app.kubernetes.io/component": set };
}
