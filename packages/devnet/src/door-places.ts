import type { DoorAddresses } from "./event.ts";
import type { PlacedNode } from "./layout.ts";

/** Returns the next free host:port. */
type Take = () => Promise<string>;

/** Assigns doors for the region's own data to the first regional node of each region. */
export async function placeRegionalDoors(nodes: PlacedNode[], take: Take): Promise<void> {
  for (const node of firstOfRegions(nodes.filter(({ tier }) => tier === "regional"))) {
    const doors = { zookeeper: await take(), etcd: await take(), isStrict: false };
    nodes[nodes.indexOf(node)] = { ...node, doors };
  }
}

/**
 * Assigns doors with a strict root to another voter of each region, if there is a global tier. Each
 * system's ports are consecutive, in region order.
 */
export async function placeStrictDoors(nodes: PlacedNode[], take: Take): Promise<void> {
  if (!nodes.some(({ tier }) => tier === "global")) return;
  // The profile with groups has no spare voter in every region.
  if (nodes.some(({ memberOf }) => memberOf !== undefined)) return;
  const chosen = firstOfRegions(
    nodes.filter(({ role, doors }) => role.endsWith("-voter") && doors === undefined),
  );
  const begun: (readonly [node: PlacedNode, zookeeper: string])[] = [];
  for (const node of chosen) begun.push([node, await take()]);
  for (const [node, zookeeper] of begun) {
    const doors = { zookeeper, etcd: await take(), isStrict: true };
    nodes[nodes.indexOf(node)] = { ...node, doors };
  }
}

/**
 * Lets the first regional node of each region open the doors of stores. A store has one port, so
 * each of these nodes needs a loopback address of its own: 127.0.0.1, 127.0.0.2 and so on.
 */
export async function placeStoreDoors(
  nodes: PlacedNode[],
  isUsable: (host: string) => Promise<boolean>,
): Promise<void> {
  const chosen = firstOfRegions(nodes.filter(({ tier }) => tier === "regional"));
  for (const [at, node] of chosen.entries()) {
    const storeHost = `127.0.0.${at + 1}`;
    if (at === 0 || (await isUsable(storeHost)))
      nodes[nodes.indexOf(node)] = { ...node, storeHost };
  }
}

/** Returns the doors of one kind, by region. */
export function doorsOf(
  nodes: readonly PlacedNode[],
  isStrict: boolean,
): Readonly<Record<string, DoorAddresses>> {
  return Object.fromEntries(
    nodes.flatMap(({ region, doors }) => {
      if (doors?.isStrict !== isStrict) return [];
      return [[region, { zookeeper: doors.zookeeper, etcd: doors.etcd }]];
    }),
  );
}

function firstOfRegions(nodes: readonly PlacedNode[]): readonly PlacedNode[] {
  return nodes.filter((node) => nodes.find(({ region }) => region === node.region) === node);
}
