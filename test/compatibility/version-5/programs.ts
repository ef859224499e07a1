/**
 * Programs and command lines written for version 5. Do not adapt them to later versions: their
 * results are recorded in the fixture.
 */
import type { Meridian, MeridianError } from "@meridian/client";

import { until } from "../../system/support/condition.ts";
import { regionalNode } from "./configurations.ts";
import type { SmallPlatform } from "./small-platform.ts";

const strict = { consistency: "strict" } as const;

/** Writes the file that the first of `commandLines` checks. It has no JSON output. */
export const initLine =
  "fleet init small.yaml --layout small --platform shop --region eu-west,us-east,us-west";

/** Lines whose values are recorded, in execution order. Each is run with `-o json`. */
export const commandLines: readonly string[] = [
  "fleet check small.yaml",
  "zone show /switches",
  "zone put /switches --strict-reads owner",
  "store show absent",
  "store create keys --protocol etcd",
  "store create outside --protocol etcd --port 1",
  "backup verify --to backups/global",
  "backup verify --to backups/us-west",
];

/** Lines whose values vary. The keys and types of their JSON are recorded. */
export const reportLines: readonly string[] = [
  "fleet check fleet.yaml",
  "store ls",
  "store show moved-keys",
  "store create new --protocol zookeeper --home us-west --root /teams/new --quota 1MiB",
  "store move new --to global --dry-run",
  "store move new --to global",
  "store rm new --delete-data",
  "plan latency fleet.yaml --readers us-west",
];

/** Uses the options and results that the release added to the SDK. */
export async function callSdk(client: Meridian): Promise<object> {
  const path = "/global/sdk";
  await client.zones.put(path, { consistency: "strict", strictReads: "local" });
  await using watch = client.watch(path, { recursive: true, complete: true });
  await watch.ready;
  const { stat } = await client.create(`${path}/a`, "one", { versionStart: 7 });
  const events: object[] = [];
  for await (const event of watch) {
    if (event.path !== `${path}/a`) continue;
    events.push([event.kind, typeof event.maybeSeen, typeof event.token]);
    break;
  }
  const { names, isMixed } = await client.children(path, strict);
  return {
    strictReads: (await client.zones.show(path))?.strictReads,
    version: stat.version,
    watch: { events, omitted: watch.omitted },
    children: { names, isMixed },
    holders: (await client.lock("/global/kept/lock").holders()).length,
    localRoot: await client.zones
      .put("/", { strictReads: "local" })
      .catch((error: unknown) => (error as MeridianError).code),
  };
}

/**
 * Writes a value, and reads it with another client until the region itself serves the strict read.
 * Returns each distinct value that was read.
 */
export async function readLocally(
  writer: Meridian,
  reader: Meridian,
  value: string,
): Promise<readonly string[]> {
  const values = new Set<string>();
  await writer.set("/switches/checkout", value);
  await until("a local strict read", 20_000, async () => {
    const { text, receipt } = await reader.get("/switches/checkout", strict);
    values.add(text);
    return (
      (receipt.consistency === "strict" && receipt.servedBy.node === regionalNode) || undefined
    );
  });
  return [...values];
}

/** The type of each metric that the release added, at the nodes and at an etcd store's door. */
export async function readMetrics({ metrics, stores }: SmallPlatform): Promise<object> {
  const pages = [...metrics, stores[0]!.address].map(async (address) => {
    return (await fetch(`http://${address}/metrics`)).text();
  });
  const added = /^# TYPE ((?:meridian_(?:admission|disk_sync|strict_reads)|etcd_)\S*) (\S+)$/gm;
  const types = [...(await Promise.all(pages)).join("\n").matchAll(added)];
  return Object.fromEntries(types.map(([, name = "", type]) => [name, type]));
}
