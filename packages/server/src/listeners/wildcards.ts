import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

import type { NodeConfig } from "../config/node-config.ts";

/** Applies `withWildcardsFor` to this machine, if the configuration has a wildcard. */
export function withMachineWildcards(config: NodeConfig): NodeConfig {
  const { listen, listenFallback, metrics, doors } = config;
  if (!JSON.stringify([listen, listenFallback, metrics, doors]).includes('"0.0.0.0')) return config;
  return withWildcardsFor(
    Object.values(networkInterfaces()).flatMap((each) => each ?? []),
    config,
  );
}

/**
 * Makes `0.0.0.0` mean every interface on a machine that has only IPv6, where no client could
 * reach it. Elsewhere it stays as it is, so that no further network reaches the node.
 */
export function withWildcardsFor(
  interfaces: readonly Pick<NetworkInterfaceInfo, "address" | "family">[],
  config: NodeConfig,
): NodeConfig {
  const routed = interfaces.filter(
    ({ address }) => !/^(?:127\.|169\.254\.|::1$|fe80:)/.test(address),
  );
  if (routed.length === 0 || routed.some(({ family }) => family === "IPv4")) return config;
  const widened = <T extends { readonly listen: string }>(it: T): T => {
    return { ...it, listen: it.listen.replace(/^0\.0\.0\.0:/, "[::]:") };
  };
  const { metrics, doors, listenFallback } = config;
  return {
    ...widened(config),
    ...(listenFallback && { listenFallback: widened({ listen: listenFallback }).listen }),
    ...(metrics && { metrics: widened(metrics) }),
    doors: {
      ...doors,
      ...(doors.host === "0.0.0.0" && { host: "::" }),
      ...(doors.etcd && { etcd: widened(doors.etcd) }),
      ...(doors.zookeeper && { zookeeper: widened(doors.zookeeper) }),
    },
  };
}
