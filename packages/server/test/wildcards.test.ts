import { expect, test } from "vitest";

import { parseNodeConfig } from "../src/config/node-config.ts";
import { withWildcardsFor } from "../src/listeners/wildcards.ts";

const member = { node: "a-1", region: "a", role: "regional-voter" };
const document = {
  ...member,
  listen: "0.0.0.0:7400",
  data: "data",
  cluster: [{ ...member, address: "a-1.test:7400" }],
  metrics: { listen: "0.0.0.0:9400" },
  doors: { etcd: { listen: "0.0.0.0:2379" }, zookeeper: { listen: "127.0.0.1:2181" } },
};
const config = parseNodeConfig("a-1.yaml", JSON.stringify(document));
const on = (...addresses: readonly string[]) =>
  withWildcardsFor(
    addresses.map((address) => ({ address, family: address.includes(":") ? "IPv6" : "IPv4" })),
    config,
  );

test("0.0.0.0 means every interface on a machine with only IPv6, and only there", () => {
  expect(on("127.0.0.1", "::1", "169.254.172.2", "fd00::1")).toMatchObject({
    listen: "[::]:7400",
    metrics: { listen: "[::]:9400" },
    doors: { etcd: { listen: "[::]:2379" }, zookeeper: { listen: "127.0.0.1:2181" } },
  });
  expect(on("127.0.0.1", "10.0.0.1", "fd00::1")).toBe(config);
  expect(on("127.0.0.1", "::1", "fe80::1")).toBe(config);
});
