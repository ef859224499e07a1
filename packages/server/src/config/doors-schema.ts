import * as z from "zod";

import { filePath, pathPrefix } from "./path-schema.ts";
import { portRange } from "./port-range.ts";
import type { DoorsConfig } from "./settings.ts";
import { address, milliseconds, reachable, scalar } from "./value-schema.ts";

const door = z.strictObject({
  listen: address.describe("Address to listen on. Port 0 picks a free port."),
  root: pathPrefix
    .optional()
    .describe("Subtree that clients of this door see as the root. Required with several regions."),
});

const zookeeperDoor = door
  .extend({
    saslUsers: filePath
      .optional()
      .describe("Enables SASL DIGEST-MD5. The file has one `USER:PASSWORD` per line."),
    superUser: z.string().min(1).optional().describe("User of `saslUsers` that bypasses ACLs."),
    superDigest: z
      .string()
      .regex(/^[^:]+:[\dA-Za-z+/]{27}=$/, "USER:HASH, with the SHA-1 of USER:PASSWORD in base64")
      .optional()
      .describe(
        "Digest identity that bypasses ACLs: `USER:HASH`, where `HASH` is the SHA-1 of " +
          "`USER:PASSWORD` in base64.",
      ),
  })
  .refine(({ superUser, saslUsers }) => superUser === undefined || saslUsers !== undefined, {
    path: ["superUser"],
    message: "a user of the file `saslUsers`",
  });

const etcdDoor = door.extend({
  advertise: reachable.optional().describe("Address that etcd clients get from the member list."),
  progressMs: milliseconds
    .optional()
    .describe("Interval of progress notifications, for watches that request them."),
});

const host = z
  .string()
  .regex(/^(?:[\w.-]+|[\da-fA-F]*:[\da-fA-F:.]*:[\da-fA-F.]*|::)$/, "a host without a port")
  .optional();

/** The `doors` section of a node's configuration. */
export const doorsSchema: z.ZodType<DoorsConfig> = z.strictObject({
  zookeeper: zookeeperDoor.optional().describe("Serves the ZooKeeper protocol."),
  etcd: etcdDoor.optional().describe("Serves the etcd API."),
  ports: scalar("a range of ports, such as 23790-23889", (text) => portRange(text) !== undefined)
    .optional()
    .describe("Ports on which this node opens the doors of stores, such as `23790-23889`."),
  host: host.describe("Host that the doors of stores listen on. Defaults to that of `listen`."),
  advertise: host.describe("Host that the clients of stores are given. Defaults to the node's."),
  certificates: filePath
    .optional()
    .describe("Folder with the stores' `NAME.ca.pem`, `NAME.pem`, `NAME.key` and `NAME.sasl`."),
});
