/**
 * Programs and command lines written for version 6. Do not adapt them to later versions: their
 * results are recorded in the fixture.
 */
import type { Meridian, MeridianError } from "@meridian/client";

import { openSession } from "../../system/stores/zookeeper-client.ts";
import type { LargePlatform } from "./large-platform.ts";
import { summaryOf, valueOf } from "./values.ts";

/** The flags that read the encrypted continuous backup of the global tier. */
export const continuous = "backups/continuous-global --key keys/backup.key";

/** Lines whose values are recorded, in execution order. Each is run with `-o json`. */
export const commandLines: readonly string[] = [
  `backup verify --to ${continuous}`,
  "backup verify --to backups/continuous-us-west --key keys/backup.key",
  "backup verify --to backups/us-west",
  "store set absent --quota 1MiB",
  "store set large --sasl",
  "store restore logins --from-store large",
  "store restore clone --from-snapshot backups/large.db --dry-run",
  "store restore large --from backups/global --at 2001-01-01T00:00:00Z",
];

/** Lines whose values vary. The keys and types of their JSON are recorded. */
export const reportLines: readonly string[] = [
  "fleet check fleet.yaml",
  "store show large-west",
  "store set logins --no-sasl --no-super-user --max-share none --max-connections 100",
  "store restore clone --from-store large-west",
  "store rm removed --delete-data",
];

/** Watches a large value, and gets the causal token of a refusal. */
export async function callSdk(client: Meridian, other: Meridian): Promise<object> {
  const path = "/global/sdk";
  await using watch = client.watch(path, { withData: true });
  await watch.ready;
  await other.create(path, valueOf("watched", 100_000));
  const { value: event } = await watch[Symbol.asyncIterator]().next();
  const before = other.token;
  await client.create(`${path}/taken`);
  const code = await other
    .create(`${path}/taken`)
    .catch((error: unknown) => (error as MeridianError).code);
  return {
    event: [event?.kind, summaryOf(event?.data ?? new Uint8Array())],
    refusal: { code, advancesToken: other.token !== before },
  };
}

/** The type of each metric that the release added, and what a store with one client holds. */
export async function readMetrics(platform: LargePlatform): Promise<object> {
  using client = await openSession(platform.doorOf("logins"));
  await client.ask("exists", "/", false);
  const text = await metricsOf(platform);
  const types = [...text.matchAll(/^# TYPE (meridian_(?:store|port)_\S*) (\S+)$/gm)];
  const held = text.match(/^meridian_store_held\{.*store="logins".*\} 1$/gm) ?? [];
  return {
    types: Object.fromEntries(types.map(([, name = "", type]) => [name, type])),
    holdsConnection: held.some((series) => series.includes('resource="connections"')),
  };
}

/** The number of nodes that raise each alarm about damaged or dropped data. */
export async function countAlarms(platform: LargePlatform): Promise<object> {
  const text = await metricsOf(platform);
  const kinds = [
    "files-damaged",
    "value-lost",
    "data-differs",
    "data-rebuilt",
    "revisions-dropped",
  ];
  const counts = kinds.map((kind) => {
    const series = [
      ...text.matchAll(new RegExp(`^meridian_alarm\\{.*"${kind}".*\\} (\\d)$`, "gm")),
    ];
    return [
      kind,
      { nodes: series.length, raised: series.filter(([, value]) => value !== "0").length },
    ];
  });
  return Object.fromEntries(counts);
}

async function metricsOf({ metrics }: LargePlatform): Promise<string> {
  const pages = metrics.map(async (address) => (await fetch(`http://${address}/metrics`)).text());
  return (await Promise.all(pages)).join("\n");
}
