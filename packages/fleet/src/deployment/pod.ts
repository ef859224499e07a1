import { dirname, resolve } from "node:path/posix";

import { allocatorEnvironment } from "@meridian/server/process";
import { shell } from "@meridian/zones";

import {
  checkMount,
  type Container,
  fleetPath,
  imageUser,
  type InputDirectory,
  united,
} from "./container.ts";
import { type Fleet, refusal } from "./fleet.ts";
import { isWithin } from "./footprint.ts";
import { settingsOf } from "./settings.ts";

/** The nodes of one set, which are the pods of one StatefulSet. */
export interface PodSet {
  readonly name: string;
  readonly region: string;
  readonly replicas: number;
  /** Where the volume is mounted; undefined for edges. */
  readonly dataPath: string | undefined;
  readonly inputs: readonly InputDirectory[];
  /** The ports of the nodes and of their stores. */
  readonly ports: readonly { readonly name: string; readonly port: number }[];
  /** The set's first node. The others have the same ports and volume. */
  readonly model: Container;
}

/** Name of the ConfigMap that holds the fleet file. */
export const configName: string = "meridian-fleet";
/**
 * Where a pod finds the key and the credentials for `--restore`. Their Secret exists only during a
 * restore, so that a node cannot otherwise read or delete backups.
 */
const restorePath = "/run/meridian-restore";
const restoreSecret = { secretName: "meridian-restore", defaultMode: 0o440, optional: true };
/**
 * Number of startup probes: one hour at five-second intervals. A restoring node is unresponsive.
 */
const startProbes = 720;

/**
 * Returns the sets of a fleet, in file order.
 * @throws {ConfigError} at the line of a setting that a pod cannot use, or that differs within a
 * set.
 */
export function podSetsOf(fleet: Fleet, containers: readonly Container[]): readonly PodSet[] {
  const models = containers.filter(({ node }) => node.name === `${node.set}-1`);
  return models.map((model) => {
    const { set: name, region } = model.node;
    const members = containers.filter(({ node }) => node.set === name);
    for (const member of members) checkAlike(fleet, member, model);
    if (!/^[a-z]/.test(name)) {
      const message = `a Service name must begin with a letter, found ${name}`;
      throw refusal(fleet, model.node, `regions.${region}`, message);
    }
    const inputs = united(members.flatMap((member) => member.inputs));
    const dataPath = dataPathOf(fleet, model);
    if (inputs.some(({ path }) => path === dataPath)) {
      const message = `${dataPath} is the data volume and cannot also hold files from a Secret`;
      throw refusal(fleet, model.node, "data", message);
    }
    const storePorts = new Set(members.flatMap((member) => member.storePorts));
    const ports = [
      ...model.listeners.map((it) => ({ name: it.name, port: it.port })),
      ...[...storePorts].map((port) => ({ name: `store-${port}`, port })),
    ];
    return { name, region, replicas: members.length, dataPath, inputs, ports, model };
  });
}

/** The labels that select a set's pods. */
export function labelsOf(set: string): Readonly<Record<string, string>> {
  return { "app.kubernetes.io/name": "meridian", "app.kubernetes.io/component": set };
}

/** The Secret that holds the files of a directory. */
export function secretOf({ name }: InputDirectory): string {
  return `meridian-${name}`;
}

/** Builds a set's pod spec. */
export function podSpec(set: PodSet, image: string): object {
  const { inputs, ports } = set;
  return {
    ...podDefaults(ports.some(({ port }) => port < 1_024)),
    ...placementOf(set),
    containers: [containerSpec(set, image)],
    volumes: [
      { name: "fleet", configMap: { name: configName } },
      { name: "restore", secret: restoreSecret },
      ...inputs.map((input) => secretVolume(input)),
    ],
  };
}

/** Builds the volume of a directory's Secret. With `only`, it has no other files. */
export function secretVolume(input: InputDirectory, only?: readonly string[]): object {
  const name = secretOf(input);
  const items = only?.map((file) => ({ key: file, path: file }));
  return { name, secret: { secretName: name, defaultMode: 0o440, ...(items && { items }) } };
}

/** Builds the mount of `secretVolume`. */
export function secretMount(input: InputDirectory): object {
  return { name: secretOf(input), mountPath: input.path, readOnly: true };
}

/** The security context of every container. */
export const confinement: object = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
};

/**
 * Builds the fields that all pods share. With `confinement`, they meet the "restricted" Pod
 * Security Standard.
 */
export function podDefaults(hasLowPort: boolean): object {
  return {
    terminationGracePeriodSeconds: 30,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: imageUser,
      runAsGroup: imageUser,
      fsGroup: imageUser,
      fsGroupChangePolicy: "OnRootMismatch",
      seccompProfile: { type: "RuntimeDefault" },
      ...(hasLowPort && { sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: "0" }] }),
    },
  };
}

function containerSpec({ dataPath, inputs, ports, model }: PodSet, image: string): object {
  return {
    name: "meridian",
    image,
    args: ["server", "--fleet", fleetPath, "--node", "$(NODE)"],
    env: [
      { name: "NODE", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      ...Object.entries(allocatorEnvironment).map(([name, value]) => ({ name, value })),
      { name: "AWS_CONFIG_FILE", value: `${restorePath}/aws.conf` },
    ],
    ports: ports.map(({ name, port }) => ({ name, containerPort: port })),
    ...probesOf(model),
    resources: { requests: { cpu: "500m", memory: "512Mi" } },
    securityContext: confinement,
    volumeMounts: [
      { name: "fleet", mountPath: dirname(fleetPath), readOnly: true },
      { name: "restore", mountPath: restorePath, readOnly: true },
      ...(dataPath === undefined ? [] : [{ name: "data", mountPath: dataPath }]),
      ...inputs.map(secretMount),
    ],
  };
}

/**
 * Builds the probes. A pod is not ready until its startup probe passes, so a rollout waits for it
 * to catch up. The kubelet has no certificate, so it runs a command if no metrics port is open.
 */
function probesOf({ config: { metrics } }: Container): object {
  // The kubelet does not expand $(NODE) in a probe when the value comes from a field.
  const command = ["sh", "-c", shell`exec meridian fleet ready ${fleetPath} --node "$NODE"`];
  const timing = { periodSeconds: 5, timeoutSeconds: 20, failureThreshold: startProbes };
  const startupProbe = { exec: { command }, ...timing };
  if (metrics === undefined || metrics.certificates === "required") {
    const readinessProbe = { exec: { command }, periodSeconds: 10, timeoutSeconds: 20 };
    return { startupProbe, readinessProbe };
  }
  const page = (path: string): object => ({
    httpGet: { path, port: "metrics" },
    timeoutSeconds: 5,
  });
  return { startupProbe, readinessProbe: page("/readyz"), livenessProbe: page("/livez") };
}

/**
 * Spreads a set's pods over hosts and availability zones. Voters never share a host; zones are only
 * a preference, because a cluster may have none.
 */
function placementOf({ name, model }: PodSet): object {
  const labelSelector = { matchLabels: labelsOf(name) };
  const host = "kubernetes.io/hostname";
  const spread = (topologyKey: string): object => {
    return { maxSkew: 1, topologyKey, whenUnsatisfiable: "ScheduleAnyway", labelSelector };
  };
  const zones = spread("topology.kubernetes.io/zone");
  if (["edge", "regional-observer"].includes(model.node.role)) {
    return { topologySpreadConstraints: [zones, spread(host)] };
  }
  const apart = [{ topologyKey: host, labelSelector }];
  return {
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } },
    topologySpreadConstraints: [zones],
  };
}

/**
 * Returns the deepest directory of `data` without a placeholder. Existing volumes depend on this.
 */
function dataPathOf(fleet: Fleet, { node, config }: Container): string | undefined {
  if (config.data === undefined) return undefined;
  const { data = "" } = settingsOf(fleet.document, node);
  const path = resolve("/", data.replace(/[^/]*\{.*$/, ""));
  checkMount(fleet, node, "data", path);
  if (isWithin(config.data, path)) return path;
  throw refusal(fleet, node, "data", `${config.data} is outside the volume at ${path}`);
}

function checkAlike(fleet: Fleet, member: Container, model: Container): void {
  const traitsOf = (container: Container): Readonly<Record<string, unknown>> => ({
    [`regions.${member.node.region}`]: container.node.role,
    data: dataPathOf(fleet, container),
    "metrics.certificates": container.config.metrics?.certificates === "required",
    ...Object.fromEntries(container.listeners.map(({ key, port }) => [key, port])),
  });
  const own = traitsOf(member);
  const wanted = traitsOf(model);
  const key = Object.keys({ ...own, ...wanted }).find((each) => own[each] !== wanted[each]);
  if (key === undefined) return;
  const first = model.node;
  const second = member.node;
  const message =
    `${first.name} and ${second.name} differ here, ` +
    "but all pods of a StatefulSet must be identical";
  throw refusal(
    fleet,
    Object.hasOwn(fleet.document.nodes, second.name) ? second : first,
    key,
    message,
  );
}
