import {
  alterationsOf,
  contentOfStore,
  differenceOf,
  lossesOf,
  presentStores,
} from "@meridian/backup";
import { counted, escapeJson } from "@meridian/input";
import type { IStore } from "@meridian/wire";
import { shell } from "@meridian/zones";

import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { confirmLoss } from "../output/confirmation.ts";
import { note, print, printJson } from "../output/print.ts";
import { compactionOf } from "./store-settings.ts";
import { check, differenceInWords, readingOptions, send } from "./store-sending.ts";
import { hasSource, readSource, type Source, type SourceOptions } from "./store-source.ts";
import {
  create as createEmpty,
  type CreateOptions,
  jsonOf,
  tellCreated,
  tellFaults,
  desiredStore,
} from "./stores.ts";

/** Options for `store restore`. */
export interface RestoreOptions extends SourceOptions {
  readonly yes?: true;
  readonly acceptOpen?: true;
}

/** A source, with sentences on what the store will have differently, or will lose. */
interface Announced extends Source {
  readonly alterations: readonly string[];
}

const sources = "--from, --from-store or --from-snapshot";
/** Number of keys of each kind that a dry run lists as text. */
const listedMax = 20;
const snapshotAlteration = "the snapshot's history is dropped, and the next revision skips 2^30";

/** `meridian store restore`: replaces a store's content with that of a source. */
export async function restore(name: string, options: RestoreOptions): Promise<ExitCode> {
  if (!hasSource(options)) throw usageError(`name a source with ${sources}`);
  return await withMeridian(options, async (meridian) => {
    const present = await presentStores(meridian);
    const target = present.find((it) => it.name === name);
    if (target === undefined) {
      const message = `there is no store ${name}: \`meridian store create\` takes the same source`;
      throw new CommandError(exitCodes.noNode, "NO_NODE", message);
    }
    const meant = { name, storeId: target.id, acceptOpen: options.acceptOpen };
    const read = await readSource(meridian, name, present, options);
    const losses = await lossesOf(meridian, target, read);
    const source = announce(read, losses, options);
    if (options.dryRun) {
      await check(meant, source, options);
      const now = await contentOfStore(meridian, name, readingOptions(options));
      return await tellPlan(source, now, options);
    }
    const facts = factsOf(source);
    if (!options.yes) {
      // A refusal that does not depend on the content comes before the question.
      await check(meant, { ...source, nodes: [], leases: [] }, options);
      const origin = options.fromSnapshot ?? `store ${facts.store ?? options.fromStore ?? name}`;
      const moment = facts.at ? ` as of ${facts.at}` : "";
      await confirmLoss(name, `this replaces all that store ${name} holds with ${origin}${moment}`);
    }
    const store = await send(meant, source, options);
    if (options.output === "json") await printJson({ ...jsonOf(store), source: facts });
    else await print(`store ${name} is restored${facts.at ? ` as of ${facts.at}` : ""}\n`);
    return tellFaults([store]);
  });
}

/** `meridian store create`: creates a store that is empty, or has the content of a source. */
export async function create(
  name: string,
  options: CreateOptions & SourceOptions,
): Promise<ExitCode> {
  const { protocol, dryRun } = options;
  if (!hasSource(options)) {
    if (dryRun) throw usageError(`--dry-run requires ${sources}`);
    if (protocol === undefined) throw usageError(`--protocol is required without ${sources}`);
    return await createEmpty(name, options);
  }
  return await withMeridian(options, async (meridian) => {
    const present = await presentStores(meridian);
    // The servers refuse this too, but only after the source was read, and as BAD_ARGUMENTS.
    if (present.some((it) => it.name === name && it.state === "removed")) {
      const remedy = shell`run \`meridian store rm ${name} --delete-data\` first`;
      const message = `store ${name} is removed, and keeps its data: ${remedy}`;
      throw new CommandError(exitCodes.conflict, "NODE_EXISTS", message);
    }
    const read = await readSource(meridian, name, present, options);
    const compaction = read.store && compactionOf(read.store);
    const desired = { ...compaction, ...desiredStore(name, options) };
    const source = announce(read, [], options);
    const target = { name, create: desired };
    if (!dryRun) {
      const store = await send(target, source, options);
      if (!(options.allow ?? options.ownTls)) notePrivacy(store);
      return await tellCreated(store, options);
    }
    await check(target, source, options);
    return await tellPlan(source, undefined, options);
  });
}

/** Says so if the servers have made a clone as private as its source. */
function notePrivacy({ name, allow, ownTls }: IStore): void {
  const traits = [allow.length > 0 && `allows ${allow.join(", ")}`, ownTls && "has its own TLS"];
  const text = traits.filter(Boolean).join(", and ");
  if (text !== "") note(`like its source, store ${name} is private, and ${text}`);
}

/** Says what the store will lack of its source, and its own `losses`. */
function announce(
  source: Source,
  losses: readonly string[],
  { fromSnapshot }: SourceOptions,
): Announced {
  const ofSnapshot = fromSnapshot === undefined ? [] : [snapshotAlteration];
  const alterations = [...ofSnapshot, ...alterationsOf(source), ...losses];
  for (const text of [...source.warnings, ...alterations]) note(text);
  return { ...source, alterations };
}

async function tellPlan(
  source: Announced,
  now: Source | undefined,
  { output }: SourceOptions,
): Promise<ExitCode> {
  const difference = differenceOf(source, now);
  const facts = factsOf(source);
  const ephemerals = now?.skipped ?? 0;
  if (output === "json")
    await printJson({ dryRun: true, isChecked: true, source: facts, ...difference, ephemerals });
  else {
    const lines = (["created", "changed", "deleted"] as const).flatMap((kind) => {
      const keys = difference[kind].slice(0, listedMax);
      const more = difference[kind].length - listedMax;
      const shown = keys.map((key) => `${kind}  ${escapeJson(JSON.stringify(key)).slice(1, -1)}\n`);
      return more > 0 ? [...shown, `${kind}  and ${more} more; -o json lists all\n`] : shown;
    });
    const ended = ephemerals > 0 ? `; ${counted(ephemerals, "ephemeral znode")} deleted` : "";
    const head = `dry run${facts.at ? `, as of ${facts.at}` : ""}`;
    await print(`${lines.join("")}${head}: ${differenceInWords(difference)}${ended}\n`);
  }
  return exitCodes.ok;
}

function factsOf({ store, backup, atMs, leases, skipped, warnings, alterations }: Announced) {
  const at = atMs === undefined ? undefined : new Date(atMs).toISOString();
  return { store: store?.name, backup, at, leases: leases.length, skipped, warnings, alterations };
}
