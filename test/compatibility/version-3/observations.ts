/**
 * What programs find on a platform that starts from the fixture. The release made the same
 * observations on the same data, in the same order, and the fixture has its results.
 */
import { until } from "../../system/support/condition.ts";
import { runLines } from "../version-2/command-lines.ts";
import type { Tokens } from "../version-2/contents.ts";
import { readKeys, tryAccessLists } from "../version-2/doors.ts";
import {
  openScene as openVersion2,
  readMetrics,
  readTree,
  restoreFleet,
  type Scene,
  tryAsAnn,
} from "../version-2/observations.ts";
import type { Platform } from "../version-2/platform.ts";
import { commandLines, reportLines, runReports, runStatus } from "./command-lines.ts";
import { backendDoorRoot, backendRoot } from "./configurations.ts";
import { wholeBackup } from "./contents.ts";
import { readHistory } from "./etcd.ts";

/** Starts the nodes on the data of the fixture, and waits until the backend is current. */
export async function openScene(platform: Platform, tokens: Tokens): Promise<Scene> {
  const scene = await openVersion2(platform, tokens);
  await until("a current standby", 20_000, () => platform.run("backends check"));
  return { ...scene, backup: wholeBackup, createdAfterRestore: ["/regions/us-east/new"] };
}

/** Observations by the name of their test and of their record. Later ones change the data. */
export const observations: Readonly<Record<string, (scene: Scene) => Promise<object>>> = {
  "etcd's old revisions can be read, and a lease continues": ({ platform }) =>
    readHistory(platform),
  "status finds no problem, and keeps its keys and types": ({ platform }) => runStatus(platform),
  "us-west has every node with its data and its Stat": ({ west }) =>
    readTree(west).then(withoutNotes),
  "the encrypted node in eu-west has them too": ({ east }) => readTree(east).then(withoutNotes),
  "the added region is listed, and the removed one is not": ({ west }) =>
    Promise.resolve({ names: west.regions.names.toSorted() }),
  "access rules and ACLs hold for a caller with a token": tryAsAnn,
  "ACLs hold for clients of ZooKeeper": ({ platform }) => tryAccessLists(platform),
  "etcd's keys have their revisions, history, lease and users": ({ platform }) =>
    readKeys(platform),
  "metrics keep their names and types": readMetrics,
  "reports keep their exit codes, keys and types": ({ platform }) =>
    runReports(platform, reportLines),
  ...Object.fromEntries(
    Object.entries(commandLines).map(([topic, lines]) => [
      `command lines for ${topic} have their exit codes and JSON`,
      ({ platform }: Scene) => runLines(platform, lines),
    ]),
  ),
  "the authority is Meridian's, and returns to the backend in the next epoch": returnAuthority,
  "the nodes of the fleet file start from the backup": async (scene) => {
    const { files, nodes } = (await restoreFleet(scene)) as { files: string[]; nodes: object };
    return { files, nodes: withoutNotes(nodes) };
  },
};

/** Leaves out what the backend's door and its client rewrite whenever they start. */
function withoutNotes(nodes: object): object {
  const isNote = (path: string): boolean =>
    path.startsWith(backendDoorRoot) && !path.startsWith(`${backendDoorRoot}/app`);
  return Object.fromEntries(Object.entries(nodes).filter(([path]) => !isNote(path)));
}

async function returnAuthority({ platform, west }: Scene): Promise<object> {
  const before = await platform.run("backends check -o json");
  const [backend = ""] = /etcd:[^"]+/.exec(before) ?? [];
  const after = await platform.run(`backends switch ${backend} -o json`);
  await west.create(`${backendRoot}/app/third`, "in epoch 3");
  const parse = (json: string): unknown => JSON.parse(json.replaceAll(backend, "BACKEND"));
  return { before: parse(before), after: parse(after) };
}
