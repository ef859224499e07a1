/**
 * What programs find on a platform that starts from the fixture. The release made the same
 * observations on the same data, in the same order, and the fixture has its results.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Meridian, MeridianError } from "@meridian/client";
import { unconfirmedPath } from "@meridian/tree";

import { until } from "../../system/support/condition.ts";
import { commandLines, runLines } from "./command-lines.ts";
import { etcdRoot, zookeeperRoot } from "./configurations.ts";
import type { Tokens } from "./contents.ts";
import { readKeys, tryAccessLists } from "./doors.ts";
import type { Platform } from "./platform.ts";

/** A running platform with an administrator's client in each region. */
export interface Scene {
  /** Where the backup is from which the nodes start. Defaults to `backups/all`. */
  readonly backup?: string;
  /** Flags that the program needs for `backup create`. */
  readonly backupFlags?: readonly string[];
  /** Flags that the program needs beside `--restore`. */
  readonly restoreFlags?: readonly string[];
  /** Nodes that the platform creates or copies in the background after a restore. */
  readonly createdAfterRestore?: readonly string[];
  /** Waits for what else the platform does by itself after a restore. */
  untilRestored?(west: Meridian): Promise<unknown>;
  readonly platform: Platform;
  readonly west: Meridian;
  readonly east: Meridian;
}

/** Starts the nodes on the data of the fixture, and waits until both regions have all of it. */
export async function openScene(platform: Platform, tokens: Tokens): Promise<Scene> {
  platform.start();
  const west = await platform.connect("us-west");
  const east = await platform.connect("eu-west");
  await until("reads of all that the writers saw", 20_000, async () => {
    for (const client of [west, east]) {
      for (const path of ["/global", "/regions/us-west", "/regions/eu-west", "/shared"]) {
        await client.get(path, { after: tokens.west, consistency: "regional" });
        await client.get(path, { after: tokens.east, consistency: "regional" });
      }
    }
    return true;
  });
  return { platform, west, east };
}

/** Observations by the name of their test and of their record. Later ones change the data. */
export const observations: Readonly<Record<string, (scene: Scene) => Promise<object>>> = {
  "us-west has every node with its data and its Stat": ({ west }) => readTree(west),
  "the encrypted node in eu-west has them too": ({ east }) => readTree(east),
  "access rules and ACLs hold for a caller with a token": tryAsAnn,
  "ACLs hold for clients of ZooKeeper": ({ platform }) => tryAccessLists(platform),
  "etcd's keys have their revisions, history, lease and users": ({ platform }) =>
    readKeys(platform),
  ...Object.fromEntries(
    Object.entries(commandLines).map(([topic, lines]) => [
      `command lines for ${topic} have their exit codes and JSON`,
      ({ platform, backupFlags }: Scene) => runLines(platform, lines, backupFlags),
    ]),
  ),
  "metrics keep their names and types": readMetrics,
  "the nodes of the fleet file start from the backup": restoreFleet,
};

const codeOf = (error: unknown): string => (error as MeridianError).code;

/**
 * Nodes whose children `readTree` leaves out: ACLs hide some of the first one's, and the nodes of
 * the platform rewrite the others when they start.
 */
const unlisted = [zookeeperRoot, `${etcdRoot}/%!members`, "/meridian/provisional"];

/** Every node at and below a path: the digest of its data and its Stat, or the refusal's code. */
export async function readTree(client: Meridian, path = "/"): Promise<Record<string, unknown>> {
  const options = { consistency: "regional" } as const;
  const node = await client.get(path, options).catch(codeOf);
  if (typeof node === "string") return { [path]: node };
  const sha1 = createHash("sha1").update(node.data).digest("base64");
  const tree = { [path]: { sha1, stat: node.stat } };
  const { names } = unlisted.includes(path) ? { names: [] } : await client.children(path, options);
  for (const name of names) Object.assign(tree, await readTree(client, join(path, name)));
  return tree;
}

/** What the rules and the ACLs permit to a caller with a token. */
export async function tryAsAnn({ platform }: Scene): Promise<object> {
  const ann = await platform.connect("us-west", "ann");
  const outcomeOf = (call: Promise<unknown>) => call.then(() => "permitted", codeOf);
  return {
    byOwnRule: await outcomeOf(ann.get("/global/team/plan")),
    byGroupRule: await outcomeOf(ann.get("/shared/colour")),
    withoutVerb: await outcomeOf(ann.delete("/shared/colour")),
    withoutRule: await outcomeOf(ann.get("/global/motto")),
    byAnyoneAcl: await outcomeOf(ann.get(`${zookeeperRoot}/published`)),
    byDigestAcl: await outcomeOf(ann.get(`${zookeeperRoot}/private`)),
  };
}

/** The type of each metric that a global voter, a regional voter or an edge exports. */
export async function readMetrics({ platform }: Scene): Promise<object> {
  const scrape = async (tier: "global" | "regional" | "edge"): Promise<string> =>
    (await fetch(`http://${platform.addressOf(`${tier}-metrics`)}/metrics`)).text();
  // Only a leader exports the metrics of its members.
  const ofLeader = await until("the primary to lead the global tier", 20_000, async () => {
    const text = await scrape("global");
    return /^meridian_raft_state\{.*state="leader".*\} 1$/m.test(text) ? text : undefined;
  });
  const text = [ofLeader, await scrape("regional"), await scrape("edge")].join("\n");
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)];
  return Object.fromEntries(types.map(([, name = "", type]) => [name, type]));
}

/** Replaces the platform with the one that the fleet file describes, on empty data directories. */
export async function restoreFleet(scene: Scene): Promise<object> {
  const { platform, backup = "backups/all", restoreFlags = [], createdAfterRestore = [] } = scene;
  await platform.stop();
  await platform.run("fleet render fleet.yaml --to rendered --format config");
  const folder = join(platform.folder, "rendered/config");
  const files = readdirSync(folder).toSorted();
  const paths = files.map((file) => join(folder, file));
  // Rendered nodes listen on every interface, which a test must not.
  for (const path of paths) {
    writeFileSync(path, readFileSync(path, "utf8").replaceAll("0.0.0.0", "127.0.0.1"));
  }
  platform.start(paths, ["--restore", backup, ...restoreFlags]);
  const west = await platform.connect("us-west");
  await platform.connect("eu-west");
  await until("the confirmation", 20_000, () => platform.run("access confirm"));
  await until("us-west has it", 20_000, async () => {
    return !(await west.exists(unconfirmedPath, { consistency: "regional" })).exists || undefined;
  });
  const copied = ["/global/motto", "/orders/1", ...createdAfterRestore];
  await until("copies of the other clusters", 20_000, () =>
    Promise.all(copied.map((path) => west.get(path, { consistency: "regional" }))),
  );
  await scene.untilRestored?.(west);
  return { files, nodes: withoutGap(await readTree(west)) };
}

/** A restore skips ten million sequence numbers, and `cversion` counts each of them twice. */
function withoutGap(nodes: Record<string, unknown>): unknown {
  const text = JSON.stringify(nodes);
  return JSON.parse(text, (key, value: number) => (key === "cversion" ? value % 2e7 : value));
}
