import { ConfigError, dotted } from "@meridian/input";
import { backendSchema, nodeConfigSchema, parseNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";
import * as z from "zod";

import { fleetSchema, nodeConfig, parseFleet, passedKeys } from "../src/file.ts";

type Path = readonly (string | number)[];

/** The path of every value that a schema describes. `x` stands for any key of a map. */
function pathsOf(schema: z.ZodType): readonly Path[] {
  const below = (value: unknown, path: Path): readonly Path[] => {
    if (typeof value !== "object") return [];
    const shape = value as z.core.JSONSchema.JSONSchema;
    return [
      path,
      ...Object.entries(shape.properties ?? {}).flatMap(([key, it]) => below(it, [...path, key])),
      ...below(shape.items, [...path, 0]),
      ...below(shape.additionalProperties, [...path, "x"]),
      ...(shape.anyOf ?? []).flatMap((choice) => below(choice, path)),
    ];
  };
  return below(z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }), []).slice(1);
}

const nodePaths = [
  ...pathsOf(nodeConfigSchema),
  ...pathsOf(backendSchema).map((path) => ["backend", ...path]),
];

/** Tries each empty value at each path, and returns the paths at which one draws no complaint. */
function accepted(
  parse: (file: string, text: string) => unknown,
  paths: readonly Path[],
): string[] {
  const isRefused = (path: Path, empty: unknown): boolean => {
    const document = path.reduceRight((it, key) => (key === 0 ? [it] : { [key]: it }), empty);
    const around = path.map((_, depth) => dotted(path.slice(0, depth + 1)));
    try {
      parse("file.yaml", JSON.stringify(document));
      return false;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      return error.problems.some((problem) => around.includes(problem.path));
    }
  };
  const open = paths.filter((path) => ["", " ,", [], null].some((it) => !isRefused(path, it)));
  return [...new Set(open.map(dotted))].sort();
}

test("a key of a node's file may be empty only where that means none", () => {
  expect(accepted(parseNodeConfig, nodePaths)).toEqual([
    "cluster",
    "edges",
    "global",
    "groups.x",
    "regions.x",
    "zones",
    "zones[0].home",
    "zones[0].replicate",
  ]);
});

test("a key of a fleet file may be empty only where that means none", () => {
  const passed = nodePaths.filter(([key]) => [...passedKeys, "zones"].includes(String(key)));
  expect(accepted(parseFleet, [...pathsOf(fleetSchema), ...passed])).toEqual([
    "tokens.admins",
    "tokens.issuers",
    "zones",
    "zones[0].home",
    "zones[0].replicate",
  ]);
});

const head = 'platform: shop\naddress: "{node}.example.net:7400"\nregions: { eu: {} }\n';

test.each([
  ["stores.a.allow", "stores: { a: { protocol: etcd, port: 1, allow: [] } }"],
  ["stores.a.home", 'stores: { a: { protocol: etcd, port: 1, home: "" } }'],
  ["nodes.eu-1.tls.key", 'nodes: { eu-1: { tls: { key: " " } } }'],
])("an empty %s is refused at its line", (path, line) => {
  const message = new RegExp(`^fleet.yaml:4:\\d+: ${path}: is empty: give it a value`);
  expect(() => parseFleet("fleet.yaml", head + line)).toThrow(message);
});

test("a generated file in JSON follows the same rule", () => {
  const config = nodeConfig(parseFleet("fleet.yaml", head), "eu-1");
  expect(parseNodeConfig("node.yaml", JSON.stringify(config))).toMatchObject({ edges: [] });
  const stores = { a: { protocol: "etcd", port: 1, allow: [] } };
  const text = JSON.stringify({ ...config, stores });
  expect(() => parseNodeConfig("node.yaml", text)).toThrow("stores.a.allow: is empty");
});

test("an empty list takes the inherited admins from a node", () => {
  const top = 'tokens: { secrets: tokens.json, issuers: [], admins: ["user:ann"] }\n';
  const fleet = parseFleet(
    "fleet.yaml",
    `${head}${top}nodes: { eu-1: { tokens: { admins: [] } } }`,
  );
  expect(nodeConfig(fleet, "eu-1").tokens?.admins).toEqual([]);
});
