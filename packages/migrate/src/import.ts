import type { RestoreResult } from "@meridian/backup";
import { type Meridian, nullData } from "@meridian/client";
import { followSystem, type Snapshot, type SourceNode, startOf } from "@meridian/connectors";
import { parseSource, type SourceOptions, usualTarget } from "@meridian/connectors/address";
import { InputError } from "@meridian/input";
import { parentOf } from "@meridian/tree";

import { raiseCounters, sequenceStarts } from "./child-numbers.ts";
import { isOverLimit, othersIn, overwrittenBy } from "./import-losses.ts";
import { ImportTarget } from "./import-target.ts";
import { refuseLateImport, refuseUsedTarget } from "./late-import.ts";
import { MigrationError } from "./migration-error.ts";
import { type Move, readSource } from "./move.ts";
import { named, type Omission, omissionsOf, refuseLosses } from "./omissions.ts";
import { loginOf, refuseOpenTarget, secretsAmong } from "./open-target.ts";
import { refusePartial } from "./partial-source.ts";
import { restoreGuarded } from "./restore.ts";
import { refuseProtectedTarget } from "./target-guards.ts";
import { raiseVersions } from "./versions.ts";

/** Options for `importSource`. */
export interface CopyOptions extends SourceOptions {
  /** Also deletes target nodes that are not in the source. */
  readonly delete?: boolean;
  /** Replaces the values of the target that differ from the source's. */
  readonly overwrite?: boolean;
  /** See `Move`. */
  readonly acceptOpen?: boolean;
  /** See `Move`. */
  readonly acceptLoss?: boolean;
  /** Called with the number of nodes read so far. */
  readonly onRead: (count: number) => void;
  /** Called with the number of nodes written so far. */
  readonly onWritten: (count: number) => void;
  /** Called with the number of sequence numbers consumed so far, to raise existing counters. */
  readonly onPassed: (count: number) => void;
  /** Called before the first write, with what the copy will lack. */
  readonly onOmissions: (omissions: readonly Omission[]) => void;
  /** Called before the first write, with a sentence on what it drops, overwrites or deletes. */
  readonly onLoss: (sentence: string) => void;
}

/** The result of an import. */
export interface Imported extends RestoreResult {
  readonly from: string;
  readonly to: string;
  readonly deleted: number;
  readonly omissions: readonly Omission[];
}

/**
 * Makes a one-time copy of another system's data. `target` defaults to the root of the region's
 * door.
 * @throws {MigrationError} IO if the source cannot be read; otherwise as `importSnapshot`.
 */
export async function importSource(
  meridian: Meridian,
  address: string,
  target: string | undefined,
  options: CopyOptions,
): Promise<Imported> {
  const source = parseSource(address);
  const to = target ?? usualTarget(source, meridian.region ?? "");
  if (!to.startsWith("/")) throw new InputError(`the path must begin with a slash; found "${to}"`);
  const events = (signal: AbortSignal) => followSystem(source, to, options, signal);
  const snapshot = await readSource({ address, events });
  return await importSnapshot(meridian, { address, source, to }, snapshot, options);
}

/**
 * Writes what was read from a source.
 * @throws {MigrationError} CONFLICT before the first write: if the source is empty or incomplete,
 * if the data was cut over, or if the copy would expose, lose or overwrite data unasked.
 */
export async function importSnapshot(
  meridian: Meridian,
  { address, source, to }: Pick<Move, "address" | "source" | "to">,
  snapshot: Snapshot,
  options: CopyOptions,
): Promise<Imported> {
  const { nodes } = snapshot;
  const omissions = omissionsOf(address, snapshot);
  await refuseUnfitImport(meridian, { source, to }, snapshot, options);
  refuseLosses(omissions, options.acceptLoss);
  options.onOmissions(omissions);
  const start = startOf(source, to);
  const others = async () => (options.delete ? await othersIn(meridian, to, start, nodes) : []);
  const [changing, going] = await Promise.all([overwrittenBy(meridian, nodes), others()]);
  await refuseProtectedTarget(meridian, { znodes: changing, subtrees: going });
  if (changing.length > 0 && options.overwrite !== true) {
    const cause = `the target has other values, which may be newer, at ${named(changing)}`;
    const message = `nothing was copied: ${cause}; add --overwrite to replace them`;
    throw new MigrationError("CONFLICT", message);
  }
  const unfit = nodes.filter(isOverLimit).map(({ path }) => path);
  if (unfit.length > 0) options.onLoss(`a path or value is over the limits at ${named(unfit)}`);
  if (changing.length > 0) options.onLoss(`overwriting ${named(changing)}`);
  if (going.length > 0) options.onLoss(`deleting ${named(going)}, with any descendants`);
  const starts = sequenceStarts(nodes);
  const records = nodes.map(({ path, data, ephemeral, access }) => {
    const node = { path, ...(ephemeral && { ephemeral }), ...(access && { access }) };
    const flags = data === nullData ? { null: true as const } : {};
    const sequenceStart = starts.get(path);
    return { ...node, ...flags, sequenceStart, data: Buffer.from(data).toString("base64") };
  });
  const target = new ImportTarget(meridian, nodes, options.overwrite === true);
  let deleted = 0;
  let behind: RestoreResult["refused"] = [];
  const more = async (): Promise<void> => {
    if (source.kind !== "zookeeper") await keepEmptyKeys(meridian, nodes);
    for (const path of await others()) {
      await meridian.delete(path, { recursive: true });
      deleted += 1;
    }
    behind = [
      ...(await raiseCounters(meridian, nodes, options.onPassed)),
      ...(await raiseVersions(meridian, target.behind)),
    ];
  };
  const copied = await restoreGuarded(target, records, options.onWritten, { more });
  const refusals = [...copied.refused, ...behind];
  return { from: address, to, ...copied, refused: refusals, deleted, omissions };
}

async function refuseUnfitImport(
  meridian: Meridian,
  { source, to }: Pick<Move, "source" | "to">,
  snapshot: Snapshot,
  { acceptOpen, cert, overwrite }: CopyOptions,
): Promise<void> {
  const { nodes } = snapshot;
  refusePartial(snapshot, to, "nothing was copied");
  const unchecked = await refuseLateImport(meridian, source, to, nodes);
  if (unchecked.length > 0 && overwrite !== true) await refuseUsedTarget(meridian, to, unchecked);
  const refused = nodes.find(({ refusal, ephemeral }) => refusal !== undefined && !ephemeral);
  if (refused !== undefined) {
    throw new MigrationError("CONFLICT", `nothing was copied: ${refused.path} ${refused.refusal}`);
  }
  // A znode without children has its ACL from its creation on.
  const parents = new Set(nodes.flatMap(({ path }) => (path === "/" ? [] : parentOf(path))));
  const secrets = secretsAmong(nodes.filter(({ path }) => parents.has(path)));
  await refuseOpenTarget(meridian, { to, acceptOpen }, loginOf(snapshot, cert) ?? secrets);
}

/** Sets empty values explicitly. A node that was never set counts as a parent, not as a key. */
async function keepEmptyKeys(meridian: Meridian, nodes: readonly SourceNode[]): Promise<void> {
  for (const { path, data, ephemeral } of nodes) {
    if (data.byteLength > 0 || ephemeral === true) continue;
    const { stat } = await meridian.exists(path, { consistency: "strict" });
    if (stat?.version === 0 && stat.dataLength === 0)
      await meridian.set(path, data, { version: 0 });
  }
}
