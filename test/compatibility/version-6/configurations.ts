/**
 * The fleet file written for version 6. Do not adapt it to later versions: every key here must
 * remain valid.
 */
import { createHash } from "node:crypto";
import { join } from "node:path";

import { writeJson } from "../version-2/configurations.ts";
import type { Layout } from "../version-2/platform.ts";
import { fleetOf, layoutOf, type Shape } from "../version-5/configurations.ts";

/** The ports of the stores that version 6 adds. Those of version 5 begin at 23390. */
export const ports = {
  large: 23_380,
  logins: 23_381,
  "large-west": 23_382,
  clone: 23_383,
  removed: 23_384,
  deleted: 23_385,
  yesterday: 23_386,
  imported: 23_387,
} as const;

/** The name of a store that version 6 adds. */
export type StoreName = keyof typeof ports;

/** The only node that encrypts. Encrypted values do not compress, and so enlarge the archive. */
const encryptedNode = "us-east-global-1";

/** The digest credentials that pass all ACLs of the store `logins`. */
export const superLogin = "super:secret";

/** The layout of version 5, with a fleet file that also has the keys of version 6. */
export function largeLayoutOf(shape: Shape): Layout {
  const earlier = layoutOf(shape);
  return {
    ...earlier,
    writeFiles(folder, basePort) {
      const configurations = earlier.writeFiles(folder, basePort);
      writeJson(join(folder, "fleet.yaml"), largeFleetOf(shape, folder, basePort));
      return configurations;
    },
  };
}

/** The fleet file of a platform. */
export function largeFleetOf(shape: Shape, folder: string, basePort: number) {
  const fleet = fleetOf(shape, folder, basePort);
  const doors = { ports: "23380-23399", certificates: join(folder, "keys") };
  const encryption = { keys: join(folder, "keys/node.keys") };
  return {
    ...fleet,
    global: { ...fleet.global, doors },
    regions: { "us-west": { voters: 1, doors } },
    nodes: { ...fleet.nodes, [encryptedNode]: { ...fleet.nodes[encryptedNode], encryption } },
    stores: {
      ...fleet.stores,
      large: {
        protocol: "etcd",
        port: ports.large,
        home: "global",
        quota: "none",
        strictReads: "owner",
        watchProgress: "5s",
        maxShare: "50%",
        maxConnections: 500,
        maxWatches: 1_000,
      },
      logins: {
        protocol: "zookeeper",
        port: ports.logins,
        home: "global",
        sasl: true,
        superUser: "admin",
        superDigest: `super:${createHash("sha1").update(superLogin).digest("base64")}`,
        maxWatches: "none",
      },
    },
  };
}
