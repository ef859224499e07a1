import { dirname } from "node:path/posix";

import { checksumOf, type InputDirectory } from "../container.ts";
import type { Fleet } from "../fleet.ts";
import { confinement, labelsOf, podDefaults, secretMount, secretVolume } from "../pod.ts";
import { commandOf, contextsOf, environmentOf, flagsOf } from "./agent.ts";
import { type AgentContainer, contextsPath, literal } from "./container.ts";

/** The claim for a backup directory. The operator creates it, so no uninstall deletes it. */
export const claimName: string = "meridian-backups";

/** A region's backup agent, and the directories that the region's nodes mount. */
export interface AgentPod extends AgentContainer {
  readonly nodeInputs: readonly InputDirectory[];
}

/** Builds the Deployment of a region's backup agent, and with TLS a ConfigMap for its context. */
export function agentManifests(fleet: Fleet, pod: AgentPod, image: string): readonly object[] {
  const { agent, directory } = pod;
  const labels = labelsOf(agent.name);
  const metadata = { name: agent.name, labels };
  const annotations = { "checksum/fleet": checksumOf(fleet) };
  const contexts = contextsOf(agent);
  const data = { "contexts.json": contexts };
  const spec = podSpec(pod, image, flagsOf(agent.plan), directory);
  return [
    ...(contexts === undefined ? [] : [{ apiVersion: "v1", kind: "ConfigMap", metadata, data }]),
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: {
        replicas: 1,
        // A second pod could not attach a volume that only one host may mount.
        strategy: { type: "Recreate" },
        selector: { matchLabels: labels },
        template: { metadata: { labels, annotations }, spec },
      },
    },
  ];
}

/** Builds the chart's value `backup`. The chart adds the plan's flags and volume to the pod. */
export function agentValues(pod: AgentPod, image: string): object {
  const { agent } = pod;
  const { to, key, keep, reportEvery } = agent.plan;
  const spec = podSpec(pod, image, [], undefined);
  return { to, key, keep, reportEvery, name: agent.name, contexts: contextsOf(agent), pod: spec };
}

function podSpec(
  { agent, inputs, nodeInputs }: AgentPod,
  image: string,
  flags: readonly string[],
  directory: string | undefined,
): object {
  const environment = Object.entries(environmentOf(agent, contextsPath));
  const volumeMounts = inputs.map(secretMount);
  // Of a Secret that it shares with the nodes, the agent gets only its own files.
  const volumes = inputs.map((input) => {
    const isShared = nodeInputs.some(({ path }) => path === input.path);
    return secretVolume(input, isShared ? input.files : undefined);
  });
  if (agent.tls !== undefined) {
    volumeMounts.push({ name: "contexts", mountPath: dirname(contextsPath), readOnly: true });
    volumes.push({ name: "contexts", configMap: { name: agent.name } });
  }
  if (directory !== undefined) {
    volumeMounts.push({ name: "backups", mountPath: directory });
    volumes.push({ name: "backups", persistentVolumeClaim: { claimName } });
  }
  const container = {
    name: "backup",
    image,
    args: [...commandOf(agent), ...flags].map(literal),
    env: environment.map(([name, value]) => ({ name, value: literal(value) })),
    resources: { requests: { cpu: "100m", memory: "256Mi" } },
    securityContext: confinement,
    volumeMounts,
  };
  return { ...podDefaults(false), containers: [container], volumes };
}
