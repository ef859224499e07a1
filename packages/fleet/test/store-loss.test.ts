import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { brokenGoals, loseRegion, platformOfFile } from "../src/loss.ts";
import type { PlacedPlatform } from "../src/plan/platform-model.ts";
import { printedZones } from "./printed-zones.ts";

const [a, b, c] = ["eu-west", "us-east", "us-west"];
const text = `
platform: shop
address: "{node}.invalid:7400"
data: data/{node}
certificates: "off"
global:
  primary: { region: ${a}, voters: 1 }
  secondary: { region: ${b}, voters: 1 }
  tertiary: { region: ${c}, voters: 1 }
groups:
  wide:
    primary: { region: ${b}, voters: 1 }
    secondary: { region: ${c}, voters: 1 }
    witnesses: [${a}]
  narrow:
    primary: { region: ${b}, voters: 1 }
regions:
  ${a}: { voters: 1, doors: { ports: 7450-7459 } }
  ${c}: { voters: 1, doors: { ports: 7450–7460 } }
zones:
  - { prefix: /, consistency: strict }
  - { prefix: /flags, consistency: strict, strictReads: local, replicate: [${c}] }
  - { prefix: /safe, consistency: regional, home: ${a}, acks: 1 }
stores:
  plain: { protocol: etcd, port: 7450 }
  wide: { protocol: etcd, port: 7451, home: wide }
  narrow: { protocol: etcd, port: 7452, home: narrow }
  near: { protocol: zookeeper, port: 7453, home: ${a} }
  safe: { protocol: etcd, port: 7454, root: /safe/store }
  lonely: { protocol: etcd, port: 7460 }
`;

function platformOf(more = ""): PlacedPlatform {
  const folder = mkdtempSync(join(tmpdir(), "store-loss-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "fleet.yaml"), text + more);
  return platformOfFile(join(folder, "fleet.yaml"), "real").platform;
}

test.each([
  ["/stores/plain", a, 2_800, "none", /^$/],
  ["/stores/plain", c, 0, "none", /^$/],
  ["/stores/wide", b, 2_800, "none", /^$/],
  ["/stores/narrow", b, null, "all", /restore a backup/],
  ["/stores/near", a, null, "last", /zone move \/stores\/near --lost/],
  ["/safe/store", a, null, "none", /--lost.*lower its --acks/],
  ["/safe/store", c, null, "none", /lower its --acks/],
  ["/stores/lonely", c, null, "none", /no door left/],
  ["/stores/lonely", b, 0, "none", /^$/],
])(
  "the plan of a fleet file has the store %s without %s",
  (root, lost, downtimeMs, loss, repair) => {
    const [told] = printedZones(platformOf(), lost, [root]);
    expect(told).toMatchObject({ downtimeMs, loss });
    expect(`${told?.remedy}${told?.advice}`).toMatch(repair);
  },
);

test("a zone with local strict reads waits for a lost reader, and for no other region", () => {
  const without = (region: string) => [platformOf(), region, ["/flags"]] as const;
  expect(printedZones(...without(c))[0]?.advice).toContain(`--replicate leaves out ${c}`);
  expect(brokenGoals(loseRegion(...without(c)), { maxDowntime: 2_000 })).toHaveLength(1);
  expect(printedZones(...without(a))[0]).toMatchObject({ downtimeMs: 2_800, advice: "" });
});

test("a store stops with a second site of its group, or with the site that holds it", () => {
  const platform = platformOf();
  const remedies = (changed: Partial<PlacedPlatform>) => {
    const roots = ["/stores/plain", "/stores/wide"];
    return printedZones({ ...platform, ...changed }, b, roots).map(({ remedy }) => remedy);
  };
  const nodes = platform.nodes.map((node) => ({ ...node, isDown: node.region === a }));
  const promote = `meridian global force-promote --accept-loss --region ${c}`;
  expect(remedies({ nodes })).toEqual([promote, `${promote} --cluster wide`]);
  const groups = { wide: { heldBy: "primary" } };
  expect(remedies({ groups })).toEqual(["", "meridian global release --cluster wide"]);
});

test("the last full voter keeps all but the last writes, also without any mirror", () => {
  const platform = platformOf();
  const nodes = platform.nodes
    .filter(({ role }) => role !== "regional-voter")
    .map((node) => ({ ...node, isDown: node.region === a }));
  const zones = printedZones({ ...platform, nodes }, c);
  expect(zones.find(({ prefix }) => prefix === "/")?.loss).toBe("last");
});

test.each([
  ["electionMs: 20000", 42_400],
  // The tertiary has the longest timeout, and wins if it has the longer log.
  ["tickMs: 100", 10_400],
  ["tickMs: 20, heartbeatMs: 60, electionMs: 400", 2_240],
])("the pause follows the timeouts of the file: %s", (timeouts, downtimeMs) => {
  const zones = printedZones(platformOf(`timeouts: { ${timeouts} }`), a);
  expect(zones[0]).toMatchObject({ prefix: "/", downtimeMs });
});

test("a store's local reads are part of the plan", () => {
  const { zones } = platformOf(
    "  read: { protocol: etcd, port: 7455, home: wide, strictReads: local }",
  );
  expect(zones.at(-1)).toMatchObject({
    prefix: "/stores/read",
    strictReads: "local",
    replicate: "all",
  });
});
