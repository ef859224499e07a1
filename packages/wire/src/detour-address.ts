/** The address of a cluster by way of the node at `via`. `openChannel` accepts it. */
export function detourAddress(via: string, cluster: string): string {
  return `${via}>${cluster}`;
}

/** The node to dial for an address and, if the address is a detour, the cluster behind it. */
export function parseDetour(address: string): { via: string; cluster: string | undefined } {
  const [via = "", cluster] = address.split(">", 2);
  return { via, cluster };
}
