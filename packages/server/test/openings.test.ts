import { expect, test } from "vitest";

import { parseNodeConfig } from "../src/config/node-config.ts";
import { openingsOf } from "../src/observability/openings.ts";

const own = { node: "eu-1", region: "eu", role: "regional-voter" };
const us = [{ node: "us-1", region: "us", role: "regional-voter", address: "us-1:7400" }];
const tls = { authority: "ca.pem", certificate: "eu-1.pem", key: "eu-1.key" };

function openAt(host: string, settings: (listen: string) => object): readonly string[] {
  const listen = `${host}:7400`;
  const cluster = [{ ...own, address: "eu-1:7400" }];
  const all = { ...own, listen, data: "data", cluster, tls, ...settings(listen) };
  return openingsOf(parseNodeConfig("node.yaml", JSON.stringify(all)));
}

const door = (listen: string, root: string) => ({ doors: { etcd: { listen, root } } });

test.for<[string[], (listen: string) => object]>([
  [[], (listen) => ({ metrics: { listen } })],
  [["plain-text"], () => ({ tls: "off" })],
  [["plain-text"], () => ({ tls: { ...tls, plain: "accept" } })],
  [["any-certificate"], () => ({ tls: { ...tls, allowAll: true } })],
  [["revoked-certificates"], () => ({ tls: { ...tls, revocations: "ignore" } })],
  [["plain-metrics"], (listen) => ({ metrics: { listen, certificates: "off" } })],
  [["regional-door"], (listen) => ({ regions: { us }, ...door(listen, "/regions/eu/etcd") })],
  [[], (listen) => ({ regions: { us }, ...door(listen, "/global/etcd") })],
  [[], (listen) => door(listen, "/regions/eu/etcd")],
])("a node reports %j, but no plain text on loopback (%#)", ([open, settings]) => {
  expect(openAt("0.0.0.0", settings)).toEqual(open);
  expect(openAt("127.0.0.1", settings)).toEqual(open.filter((it) => !it.startsWith("plain-")));
});
