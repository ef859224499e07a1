import { parseAddress } from "@meridian/input";
import { hasSecureMetrics } from "@meridian/server/config";
import { clusterOf } from "@meridian/server/topology";
import { formatAddress, isLoopback } from "@meridian/transport/address";

import { type Fleet, type FleetNode, hostsOf, nodeConfig } from "../fleet.ts";
import { isEverywhere } from "../node-document.ts";

/** How Prometheus reaches the metrics of a fleet. */
export interface ScrapePlan {
  /** Prometheus' `scrape_configs`. Empty if it can reach no node. */
  readonly jobs: readonly object[];
  /** A sentence for each cause that keeps nodes from being scraped. */
  readonly gaps: readonly string[];
}

/** A node's metrics port. */
interface Target {
  readonly node: FleetNode;
  readonly address: string;
  readonly isSecure: boolean;
  /** The host in the node's certificate, if that lacks the host of `address`. */
  readonly serverName: string | undefined;
}

/** The label `job` that the rules expect. */
const job = "meridian";

/** The files of `meridian certs issue prometheus`, relative to Prometheus' configuration. */
const credentials = {
  ca_file: "certificates/ca.pem",
  cert_file: "certificates/prometheus.pem",
  key_file: "certificates/prometheus.key",
};

/**
 * Plans the scrapes of a fleet. Prometheus dials the hosts that the nodes dial, so one plan serves
 * machines, Compose and Kubernetes.
 */
export function scrapePlanOf(fleet: Fleet): ScrapePlan {
  const targetsByJob = new Map<string, Target[]>();
  const nodesByGap = new Map<string, string[]>();
  for (const node of fleet.nodes) {
    const target = targetOf(fleet, node);
    if (typeof target === "string") nodesByGap.getOrInsert(target, []).push(node.name);
    // A job has a single server name.
    else targetsByJob.getOrInsert(target.serverName ? `${job}-${node.name}` : job, []).push(target);
  }
  return {
    jobs: [...targetsByJob].map(([name, targets]) => jobOf(name, targets)),
    gaps: [...nodesByGap].map(([gap, names]) => {
      const nodes = names.length === fleet.nodes.length ? "any node" : names.join(", ");
      return `Prometheus cannot scrape ${nodes}: ${gap}`;
    }),
  };
}

/** Returns a node's metrics port, or says why Prometheus cannot reach it. */
function targetOf(fleet: Fleet, node: FleetNode): Target | string {
  const config = nodeConfig(fleet, node.name);
  const { metrics } = config;
  if (metrics === undefined) return "set `metrics` in the fleet file";
  const { host: bound = "", port = 0 } = parseAddress(metrics.listen) ?? {};
  const { host: own = "" } = parseAddress(node.address) ?? {};
  if (port === 0) return "give `metrics` a fixed port";
  if (isLoopback(metrics.listen) && !isLoopback(node.address)) {
    return "`metrics` listens only on loopback";
  }
  const host = isEverywhere(metrics.listen) ? own : bound;
  const isSecure = hasSecureMetrics(config);
  const serverName = isSecure && !hostsOf(fleet, node).includes(host) ? own : undefined;
  return { node, address: formatAddress(host, port), isSecure, serverName };
}

function jobOf(name: string, targets: readonly Target[]): object {
  const serverName = targets[0]?.serverName;
  const isAnySecure = targets.some(({ isSecure }) => isSecure);
  const tls = { ...credentials, ...(serverName && { server_name: serverName }) };
  return {
    job_name: name,
    ...(isAnySecure && { scheme: "https", tls_config: tls }),
    static_configs: targets.map(({ node, address, isSecure }) => ({
      targets: [address],
      labels: {
        ...(name !== job && { job }),
        ...(isAnySecure && !isSecure && { __scheme__: "http" }),
        cluster: clusterOf(node),
        region: node.region,
        node: node.name,
      },
    })),
  };
}
