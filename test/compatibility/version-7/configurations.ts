/**
 * The fleet file written for version 7. Do not adapt it to later versions: every key here must
 * remain valid.
 */
import { join } from "node:path";

import { writeJson } from "../version-2/configurations.ts";
import type { Layout } from "../version-2/platform.ts";
import { regionalNode, type Shape } from "../version-5/configurations.ts";
import { largeFleetOf, largeLayoutOf } from "../version-6/configurations.ts";

/** The ports of the stores that version 7 adds, between and after those of earlier versions. */
export const ports = { guarded: 23_388, hourly: 23_389, crowded: 23_397 } as const;

/** The root of the region's ZooKeeper door that listens on IPv6. */
export const ipv6Root = "/regions/us-west/ipv6";

/** The port of that door. */
export function ipv6PortOf(basePort: number): number {
  return basePort + 1;
}

/**
 * The layout of version 6, with a fleet file that also has the keys of version 7.
 * @param hasIpv6 whether the region has its door on IPv6, which not every machine can open.
 */
export function tokenLayoutOf(shape: Shape, hasIpv6: boolean): Layout {
  const earlier = largeLayoutOf(shape);
  return {
    ...earlier,
    writeFiles(folder, basePort) {
      const configurations = earlier.writeFiles(folder, basePort);
      writeJson(join(folder, "fleet.yaml"), fleetOf(shape, folder, basePort, hasIpv6));
      return configurations;
    },
  };
}

function fleetOf(shape: Shape, folder: string, basePort: number, hasIpv6: boolean): object {
  const fleet = largeFleetOf(shape, folder, basePort);
  const zookeeper = { listen: `[::1]:${ipv6PortOf(basePort)}`, root: ipv6Root };
  const doors = { ...fleet.global.doors, ...(hasIpv6 && { zookeeper }) };
  return {
    ...fleet,
    tokens: { issuingKey: join(folder, "keys/issuing.key") },
    backup: {
      to: join(folder, "backups/continuous-{region}"),
      key: join(folder, "keys/backup.key"),
      keep: "7d",
      reportEvery: "1m",
    },
    nodes: { ...fleet.nodes, [regionalNode]: { ...fleet.nodes[regionalNode], doors } },
    stores: {
      ...fleet.stores,
      guarded: {
        protocol: "etcd",
        port: ports.guarded,
        home: "global",
        plainText: true,
        deletionProtection: true,
        autoCompactionMode: "revision",
        autoCompactionRetention: 10_000,
      },
    },
  };
}
