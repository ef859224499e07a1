import { parseNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";

import { type Fleet, nodeConfig, parseFleet } from "../src/deployment/fleet.ts";
import { rendered } from "../src/deployment/rendering.ts";

/** A fleet whose region `a` has these settings, starting at line 10. */
function fleetWith(...lines: readonly string[]): Fleet {
  const head = `platform: shop
address: "{node}.example.net:7400"
global: { primary: { region: a }, secondary: { region: b }, witnesses: [c] }
regions:
  b: {}
  a:
    voters: 3
    observers: 1
    edges: 1`;
  return parseFleet("/srv/fleet.yaml", [head, ...lines].join("\n    "));
}

test("the voters and observers of a region get its backends, and no other node does", () => {
  const fleet = fleetWith(
    "backend: [{ address: 'etcd://e/app/' }, { address: meridian }]",
    "backendPolicy: { dwellMs: 5000 }",
  );
  const having = fleet.nodes.filter(({ name }) => nodeConfig(fleet, name).backend !== undefined);
  expect(having.map(({ name }) => name)).toEqual(["a-1", "a-2", "a-3", "a-observer-1"]);
  expect(nodeConfig(fleet, "a-2")).toMatchObject({
    backend: [{ address: "etcd://e/app/" }, { address: "meridian" }],
    backendPolicy: { dwellMs: 5_000 },
  });
});

test("the files of a backend take placeholders, in a rendered configuration too", () => {
  const fleet = fleetWith(
    "backend:",
    "  address: zookeeper://z/app",
    "  auth: '{region}.auth'",
    "  tls: { authority: /z/ca.pem, certificate: '/z/{node}.pem', key: '/z/{node}.key' }",
  );
  const { backend } = nodeConfig(fleet, "a-2");
  const tls = { authority: "/z/ca.pem", certificate: "/z/a-2.pem", key: "/z/a-2.key" };
  expect(backend).toMatchObject([{ auth: "/srv/a.auth", tls }]);
  const file = rendered(fleet, "config", "meridian:1").find(
    ({ path }) => path === "config/a-2.yaml",
  );
  expect(parseNodeConfig("/srv/a-2.yaml", file?.text ?? "").backend).toEqual(backend);
});

test.each([
  [["backend:", "  address: redis://r"], /:11:\d+: regions\.a\.backend\.address: .*or meridian/],
  [["backend:", "  - address: etcd://e", "    rot: /a"], /:12:\d+: .*rot: unknown key/],
  [["backend:", "  address: etcd://e", "  auth: /{zone}"], /:12:\d+: .*backend\.auth: .*\{node\}/],
  [
    ["backend:", "  - address: etcd://e", "  - { address: meridian, root: /regions/a/ectd }"],
    /:12:\d+: .*no backend has this root: use \/regions\/a\/etcd/,
  ],
  [["backend:", "  address: consul://c/app/?dc=dc2"], /:11:\d+: .*has a query/],
  [["backendPolicy:", "  dwellMs: 1"], /:11:\d+: regions\.a\.backendPolicy\.dwellMs/],
])("a mistake in %j is refused at its line", (lines, message) => {
  expect(() => fleetWith(...lines)).toThrow(message);
});

test.each(["compose", "kubernetes", "helm"] as const)(
  "%s mounts the files of a backend, or refuses them",
  (kind) => {
    const withAuth = (path: string): string => {
      const lines = ["  - address: meridian", "  - address: etcd://e", `    auth: ${path}`];
      return JSON.stringify(rendered(fleetWith("backend:", ...lines), kind, "meridian:1"));
    };
    expect(() => withAuth("/etc/etcd.auth")).toThrow(
      /:13:\d+: regions\.a\.backend\[1\]\.auth: a mount at \/etc would hide/,
    );
    expect(withAuth("/srv/etcd/a.auth")).toMatch(/(?:mountPath: |srv-etcd:)\/srv\/etcd/);
  },
);

test("a backend at a strict root is refused, with the way that works", () => {
  const at = (root: string) => () => fleetWith(`backend: { address: 'etcd://e', root: ${root} }`);
  expect(at("/global/etcd")).toThrow(/:10:.*needs a regional root.*meridian store move/s);
  expect(at("/stores/payments")).not.toThrow();
});
