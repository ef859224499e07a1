export const regions: readonly string[] = ["east", "west", "north"];

/** A region's voter, which has the doors, and its voter of the global tier. */
export function nodesOf(region: string): readonly [string, string] {
  return [`${region}-1`, `${region}-global-1`];
}

export const nodes: readonly string[] = regions.flatMap((region) => nodesOf(region));

/** The site of the run's own process, of all clients and of the DNS server. */
export const clients = "clients";
/** The site without a node. */
export const spare = "spare";
/** The sites of the network, each named after its first occupant. */
export const sites: readonly string[] = [clients, ...nodes, spare];
/** The address of the first site. */
export const nameServerAddress = "10.77.1.1";

export const ports = { native: 7400, etcd: 2379, zookeeper: 2181 } as const;

/** The host name of a node. */
export function hostOf(node: string): string {
  return `${node}.shop.test`;
}

/** The address that the clients of a region dial. */
export function endpointOf(region: string, protocol: keyof typeof ports): string {
  return `${hostOf(nodesOf(region)[0])}:${ports[protocol]}`;
}
