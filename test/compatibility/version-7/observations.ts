/**
 * What programs find on a platform that starts from the fixture. The release made the same
 * observations on the same data, in the same order, and the fixture has its results.
 */
import { Gateway } from "../../system/stores/gateway.ts";
import { until } from "../../system/support/condition.ts";
import { untilEnd } from "../../system/support/program.ts";
import { runLines } from "../version-2/command-lines.ts";
import { runReports } from "../version-3/command-lines.ts";
import { readTree } from "../version-4/observations.ts";
import type { Marks } from "../version-6/fixture.ts";
import * as version6 from "../version-6/observations.ts";
import { clientProgram, type Package } from "./client-program.ts";
import { ipv6Root } from "./configurations.ts";
import { closedPath, latePath } from "./contents.ts";
import { runDataLines } from "./data-lines.ts";
import { callSdk, commandLines, readMetrics, reportLines } from "./programs.ts";
import type { TokenPlatform } from "./token-platform.ts";

/** A running platform, and a client in us-west. */
export interface Scene extends version6.Scene {
  readonly platform: TokenPlatform;
}

/** A scene on the data of the fixture, with the SDK that its clients come from. */
export type StoredScene = Scene & Marks & { readonly sdk: Package };

type Observations<Given> = Readonly<Record<string, (scene: Given) => Promise<object>>>;

const strict = { consistency: "strict" } as const;

/** Starts the nodes on the data of the fixture. */
export async function openScene(
  platform: TokenPlatform,
  marks: Marks,
  sdk: Package,
): Promise<StoredScene> {
  return { ...(await version6.openScene(platform, marks)), platform, sdk };
}

const ownReadings: Observations<Scene> = {
  "stores keep their compaction, protection and plain text": readSettings,
  "a store that has moved has all its keys": async ({ platform }) => {
    const keys = await new Gateway(platform.newDoorOf("crowded")).list("/crowd/");
    return { count: keys.length, first: keys[0], last: keys.at(-1) };
  },
  "issued bearer tokens are accepted, unless revoked": tryTokens,
  "counters, sets and maps have their values": async ({ west }) => ({
    likes: await west.counter("/counters/likes").get(),
    full: await west.counter("/counters/full").get(),
    tags: (await west.get("/sets/tags")).text,
    cart: (await west.get("/maps/cart")).text,
  }),
  "refused ancestors are absent, and a moved znode has its Stat": async ({ west }) => ({
    ...(await readTree(west, closedPath)),
    ...(await readTree(west, "/roaming/jobs")),
  }),
};

/** The observations that leave the data as it is. */
export const readings: Observations<Scene> = { ...version6.readings, ...ownReadings };

const { "empty nodes start from the backup": restoreFleet, ...ofVersion6 } = version6.observations;

/** All observations by name. Later ones change the data. */
export const observations: Observations<StoredScene> = {
  "the write that was open at a partition is applied once": readLateWrite,
  "a write that an IPv6 network admitted is there": ({ west }) =>
    readTree(west, `${ipv6Root}/network`),
  "the platform has the reports of its backups": readBackupReports,
  ...ownReadings,
  ...ofVersion6,
  "a program with the SDK has its results and codes": async ({ west, sdk }) => {
    const root = "/regions/us-west/program";
    const seen = await clientProgram(west, west.sibling(), sdk, root);
    return JSON.parse(JSON.stringify(seen).replaceAll(root, "ROOT")) as object;
  },
  "new SDK calls have their results and codes": ({ west }) => callSdk(west),
  "the metrics of backups keep their names and types": ({ platform }) => readMetrics(platform),
  "command lines for znodes have their exit codes and output": ({ platform }) =>
    runDataLines(platform, "/regions/us-west/commands"),
  "new command lines have their exit codes and JSON": ({ platform }) =>
    runLines(platform, commandLines),
  "new reports keep their exit codes, keys and types": ({ platform }) =>
    runReports(platform, reportLines),
  "empty nodes start from the backup": async (scene) => ({
    ...(await restoreFleet!(scene)),
    settings: await readSettings(scene),
    tokens: await tryTokens(scene),
  }),
};

async function readSettings({ platform }: Scene): Promise<object> {
  const keys = `stores name plainText deletionProtection autoCompaction mode retentionMs
    retentionRevisions`.split(/\s+/);
  const listed: unknown = JSON.parse(await platform.run("store ls -o json"));
  return JSON.parse(JSON.stringify(listed, keys)) as object;
}

/** The exit code of a read with each issued token. */
async function tryTokens({ platform }: Scene): Promise<object> {
  const codes = ["earlier", "later", "revoked"].map(async (name) => {
    const line = `get /global/kept/motto --token-file keys/${name}.token`;
    return [name, (await untilEnd(platform.spawn(line))).code] as const;
  });
  return Object.fromEntries(await Promise.all(codes));
}

async function readLateWrite({ west }: Scene): Promise<object> {
  const states = await until("the settled write", 30_000, async () => {
    const found = (await west.receipts()).map(({ state }) => state);
    return found.length > 0 && !found.includes("PENDING") ? found : undefined;
  });
  const { text, stat } = await west.get(latePath, strict);
  return { states, text, version: stat.version };
}

/** What the reports say, without their times and the paths of the writer's machine. */
async function readBackupReports({ platform }: Scene): Promise<object> {
  const { stdout } = await untilEnd(platform.spawn("status -o json"));
  const { backups } = JSON.parse(stdout) as { backups: unknown };
  return JSON.parse(
    JSON.stringify(backups, ["reports", "zones", "cluster", "prefix", "store"]),
  ) as object;
}
