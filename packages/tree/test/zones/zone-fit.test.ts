import { expect, test } from "vitest";
import { type Operation, parseZones, Tree, type ZoneTable } from "../../src/index.ts";
import { Cluster, zones } from "../support/cluster.ts";

const tableOf = (...zones: readonly object[]): string => {
  return JSON.stringify([{ prefix: "/", consistency: "strict" }, ...zones]);
};

test("a template is checked under every name, however many other names there are", () => {
  const tree = new Tree();
  const apply = (operation: Operation): void => {
    const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
    tree.apply(tree.appliedIndex + 1, 1, command);
  };
  const create = (path: string): void => {
    const node = { data: Buffer.from("x"), mode: "persistent", ttlMs: 0, parents: true } as const;
    apply({ kind: "create", path, ...node });
  };
  apply({ kind: "bootstrap", cluster: "global", regions: ["west"], zones: Buffer.from(tableOf()) });
  for (let at = 0; at < 100_000; at += 1) create(`/users/a${at}`);
  create("/users/west/orders");
  create("/users/zoe/orders");
  const zone = { prefix: "/users/{region}/orders", consistency: "regional", home: "{region}" };
  const { misfits: violations } = tree.zoneFit(parseZones(tableOf(zone)) as ZoneTable);
  expect(violations.map(({ path }) => path)).toEqual(["/users/west/orders", "/users/zoe/orders"]);
  const whole = { prefix: "/users", consistency: "regional", home: "west" };
  const { sizes } = tree.zoneFit(parseZones(tableOf(whole)) as ZoneTable);
  expect(sizes).toMatchObject([{ path: "/users", nodes: 100_004, bytes: 100_002 }]);
});

test("an etcd key with an empty value does not become a root", () => {
  const global = new Cluster("global");
  global.create("/global/marker", "", { mode: "value" });
  const table = JSON.stringify([...zones, { prefix: "/global/marker", consistency: "strict" }]);
  const { misfits } = global.tree.zoneFit(parseZones(table) as ZoneTable);
  expect(misfits.map(({ path }) => path)).toEqual(["/global/marker"]);
});
