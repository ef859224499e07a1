import type { RestoreResult } from "@meridian/backup";
import { type Meridian, nullData } from "@meridian/client";
import { type SourceNode, followSystem, startOf } from "@meridian/connectors";
import { parseSource, type SourceOptions, usualTarget } from "@meridian/connectors/address";
import { InputError } from "@meridian/input";

import { raiseCounters, sequenceStarts } from "./child-numbers.ts";
import { isOverLimit, othersIn, overwrittenBy } from "./import-losses.ts";
import { refuseLateImport } from "./late-import.ts";
import { MigrationError } from "./migration-error.ts";
import { readSource } from "./move.ts";
import { named, type Omission, omissionsOf } from "./omissions.ts";
import { refusePartial } from "./partial-source.ts";
import { restoreGuarded } from "./restore.ts";
import { lostCertificateCheck, refuseOpenCopy, refuseProtectedTarget } from "./target-guards.ts";

/** Options for `importSource`. */
export interface CopyOptions extends SourceOptions {
  /** Also deletes target nodes that are not in the source. */
  readonly delete?: boolean;
  /** Copies from an etcd with authentication even to a target that admits every client. */
  readonly acceptOpen?: boolean;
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
  /** Called with the ancestors of the target that could not be checked for a finished migration. */
  readonly onUnchecked: (paths: readonly string[]) => void;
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
 * @throws {MigrationError} IO if the source cannot be read; CONFLICT if a node cannot be copied, if
 * the data was cut over, or if `delete` would rely on a source that is empty or incomplete.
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
  if (options.delete === true) refusePartial(snapshot, to, "nothing was copied or deleted");
  const { nodes } = snapshot;
  const unchecked = await refuseLateImport(meridian, source, to, nodes);
  if (unchecked.length > 0) options.onUnchecked(unchecked);
  const refused = nodes.find(({ refusal, ephemeral }) => refusal !== undefined && !ephemeral);
  if (refused !== undefined) {
    throw new MigrationError("CONFLICT", `nothing was copied: ${refused.path} ${refused.refusal}`);
  }
  await refuseOpenCopy(meridian, snapshot, { to, acceptOpen: options.acceptOpen });
  const omissions = [
    ...omissionsOf(address, snapshot),
    ...(await lostCertificateCheck(meridian, { ...options, to })),
  ];
  options.onOmissions(omissions);
  const start = startOf(source, to);
  const others = async () => (options.delete ? await othersIn(meridian, to, start, nodes) : []);
  const [changing, going] = await Promise.all([overwrittenBy(meridian, nodes), others()]);
  await refuseProtectedTarget(meridian, { znodes: changing, subtrees: going });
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
  let deleted = 0;
  let behind: RestoreResult["refused"] = [];
  const more = async (): Promise<void> => {
    if (source.kind !== "zookeeper") await keepEmptyKeys(meridian, nodes);
    for (const path of await others()) {
      await meridian.delete(path, { recursive: true });
      deleted += 1;
    }
    behind = await raiseCounters(meridian, nodes, options.onPassed);
  };
  const copied = await restoreGuarded(meridian, records, options.onWritten, { more });
  const refusals = [...copied.refused, ...behind];
  return { from: address, to, ...copied, refused: refusals, deleted, omissions };
}

/** Sets empty values explicitly. A node that was never set counts as a parent, not as a key. */
async function keepEmptyKeys(meridian: Meridian, nodes: readonly SourceNode[]): Promise<void> {
  for (const { path, data, ephemeral } of nodes) {
    if (data.byteLength > 0 || ephemeral === true) continue;
    const { stat } = await meridian.exists(path, { consistency: "strict" });
    if (stat?.version === 0) await meridian.set(path, data);
  }
}
