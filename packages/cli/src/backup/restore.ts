import {
  alternativeTo,
  BackupMoment,
  type Backup,
  formerStores,
  type KnownStore,
  lackInWords,
  type Moment,
  momentsOf,
  planRestore,
  savedSurroundings,
  type Share,
  stateAt,
  subtreeOf,
  surrounds,
} from "@meridian/backup";
import {
  refuseOpening,
  refuseProtectedTarget,
  restoreBackup,
  type RestoredStore,
  StoreRestores,
  visibleStores,
} from "@meridian/migrate/restore";
import type { Meridian } from "@meridian/client";
import { counted } from "@meridian/input";
import {
  accessPath,
  isWithin,
  joinPath,
  type StoreRecord,
  storesPath,
  switchMark,
  zonesPath,
} from "@meridian/tree";
import { shell } from "@meridian/zones";

import { awaitWithdrawal, tellUnconfirmed } from "../access/withdrawal.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { differenceInWords, readingOptions, retire } from "../fleet/store-sending.ts";
import { note, print, printJson } from "../output/print.ts";
import { countRestore, noteLeaderless } from "./backup.ts";
import { backupsNamed, checkAllRead, checkLeft, noteMoment, readLocations } from "./locations.ts";
import { momentOf, noBackup } from "./source.ts";
import { confirmedSender, replaceableStores } from "./store-replacement.ts";

/** Options for `backup restore`. */
export interface RestoreChoice extends DataOptions {
  readonly to: string;
  /** File with the backup encryption key. */
  readonly key?: string;
  readonly at?: string;
  readonly path?: string;
  readonly partial?: true;
  readonly acceptOpen?: true;
  readonly yes?: true;
}

/** `meridian backup restore`: writes a backup to a running platform, and each store as a whole. */
export async function restore(id: string | undefined, choice: RestoreChoice): Promise<ExitCode> {
  const { path = "/" } = choice;
  if (path === storesPath)
    throw usageError(
      `only the servers write ${path}: give the root of a store as --path, ` +
        `or use \`meridian store set\``,
    );
  const moment = momentOf(choice.at);
  const { backups, unread } = await readLocations(choice);
  if (id === undefined && moment === Infinity) checkAllRead({ unread });
  const sources = await sourcesOf(backupsNamed(backups, id, choice.to), backups, moment, choice);
  return await withMeridian(choice, async (meridian) => {
    const present = (await visibleStores(meridian)) ?? [];
    const parts = [];
    for (const source of sources) parts.push(await load(source, path, present));
    const [{ manifest }] = sources;
    const chosen = parts.flatMap((it) => it.chosen);
    // These are plain writes. The servers judge the restore of a whole store.
    await refuseProtectedTarget(meridian, { znodes: chosen.map((node) => node.path) });
    if (!choice.acceptOpen)
      await refuseOpening(
        meridian,
        parts.map(({ part }) => part),
      );
    const lacks = parts.flatMap((it) => it.lacks);
    const hasStores = parts.some(({ stores }) => !stores.isEmpty);
    if (chosen.length <= 1 && !hasStores) refuseFormerStore(backups, path);
    if (chosen.length === 0 && !hasStores)
      throw usageError(`${manifest.id} contains no znodes at or below ${path}`);
    for (const it of sources) noteMoment(`restoring ${rootsInWords(it, sources)}`, it, it.atMs);
    const unmerged = noteUnmerged(sources);
    const send = await confirmedSender(
      parts.flatMap((it) => it.replaceable),
      choice,
    );
    const margins = await countRestore(sources);
    const plain = await writePlain(meridian, parts, choice, margins);
    plain.kept.forEach(noteKept);
    const whole = [];
    const ways = { send, retire: (store: StoreRecord) => retire(store, choice) };
    for (const { stores } of parts)
      whole.push(await stores.run(meridian, { ...readingOptions(choice), margins, ...ways }));
    const refused = [plain, ...whole].flatMap((it) => it.refused);
    const unrestored = [plain, ...whole].flatMap((it) => it.unrestored);
    const at = new Date(Math.min(...sources.map(({ atMs }) => atMs))).toISOString();
    await tell(
      {
        id: manifest.id,
        at,
        ...plain,
        refused,
        unrestored,
        lacks,
        sources: sources.map(sourceJson),
      },
      whole.flatMap(({ stores }) => stores),
      choice,
    );
    const isSound = sources.every(({ backup }) => backup.fault === undefined);
    const isAll = isSound && refused.length + lacks.length + unread.length + unmerged === 0;
    return isAll ? exitCodes.ok : exitCodes.partial;
  });
}

/** Writes the znodes that belong to no whole store. */
function writePlain(
  meridian: Meridian,
  parts: readonly Awaited<ReturnType<typeof load>>[],
  choice: RestoreChoice,
  margins: number,
): ReturnType<typeof restoreBackup> {
  const { path = "/", acceptOpen } = choice;
  const nodes = parts.flatMap((it) => it.chosen);
  const table = nodes.find((node) => node.path === zonesPath) ?? parts[0]?.table;
  const surroundings = parts.flatMap(({ part }) => part.surroundings);
  return restoreBackup(
    meridian,
    {
      nodes,
      table,
      path,
      surroundings,
      acceptOpen,
      awaitRules: () => awaitRules(meridian, choice),
    },
    (done) => note(`${done} of ${nodes.length} znodes`),
    margins,
  );
}

/** A region that lacks the restored rules would serve its data to every caller. */
async function awaitRules(meridian: Meridian, choice: RestoreChoice): Promise<void> {
  if (tellUnconfirmed(await awaitWithdrawal(meridian, accessPath, choice)) === exitCodes.ok) return;
  const message =
    "the access rules are restored, but no data: repeat the command once all regions have " +
    "them, or add --accept-open";
  throw new CommandError(exitCodes.partial, "INCOMPLETE", message);
}

/** A backup that has been read, and the zones that are restored from it. */
interface Source extends Share {
  readonly backup: BackupMoment;
}

/** Chooses among the `named` backups, and refuses a damaged one before anything is written. */
async function sourcesOf(
  named: readonly Backup[],
  all: readonly Backup[],
  moment: Moment,
  { to, path = "/", partial }: RestoreChoice,
): Promise<readonly [Source, ...Source[]]> {
  const sources: Source[] = [];
  for (const share of await planRestore(named, path, moment)) {
    checkLeft(path, share);
    const backup = await BackupMoment.of(share, all);
    if (backup.fault !== undefined && partial !== true) {
      const other = await alternativeTo(share, all, { path: share.roots[0] ?? path });
      const message =
        `${share.manifest.id} is incomplete: ${backup.fault}; ` +
        `use --partial to restore what is readable${other}`;
      throw new CommandError(exitCodes.partial, "CORRUPT", message);
    }
    sources.push({ ...share, backup });
  }
  const [first, ...others] = sources;
  if (first !== undefined) return [first, ...others];
  const near = named.filter(
    ({ manifest: it }) => isWithin(path, it.path) || isWithin(it.path, path),
  );
  if (near.length > 0) throw noBackup(near, to);
  throw usageError(`${to} contains no znodes at or below ${path}`);
}

/** Loads a source's nodes at and below a path, apart from those of whole stores. */
async function load(source: Source, path: string, present: readonly KnownStore[]) {
  const { backup, store, manifest, moment, has } = source;
  const { stores: saved = present } = backup;
  const stores = new StoreRestores(backup, present, path, has);
  const around = saved.find(({ root }) => root !== path && isWithin(path, root));
  const mark = around && joinPath(around.root, switchMark);
  const isWanted = (it: string): boolean =>
    isWithin(it, path) && it !== zonesPath
      ? has(it) && !stores.claims(it)
      : it === zonesPath || it === mark || surrounds(it, path);
  const { nodes, atMs } = await stateAt(store, manifest, moment, isWanted);
  if (around && nodes.has(mark ?? ""))
    throw usageError(
      `${manifest.id} has store ${around.name} in the middle of a restore: choose an earlier --at`,
    );
  const found = subtreeOf(nodes, manifest.lacks ?? [], path, atMs);
  const lacks = found.lacks.filter((lack) => has(lack.path));
  for (const lack of lacks) note(`${manifest.id} lacks ${lackInWords(lack, manifest.region)}`);
  noteLeaderless(manifest);
  const chosen = found.chosen.filter((node) => has(node.path));
  const replaceable = replaceableStores(
    saved.filter(({ root }) => stores.claims(root)),
    present,
  );
  const part = {
    path: isWithin(path, manifest.path) ? path : manifest.path,
    atMs,
    stores: backup.stores,
    nodes: chosen,
    surroundings: savedSurroundings(manifest, path, { nodes, atMs }),
    writesBelow: (root: string): boolean =>
      stores.hasMet(root) || chosen.some((it) => it.path !== root && isWithin(it.path, root)),
  };
  return { stores, replaceable, chosen, lacks, part, table: nodes.get(zonesPath) };
}

/** A deleted store leaves its bare root behind, and restoring that would pass for a success. */
function refuseFormerStore(backups: readonly Backup[], path: string): void {
  const { store } = formerStores(backups).find((it) => it.path === path) ?? {};
  const lastMs = store === undefined ? undefined : momentsOf(backups, { store }).latestMs;
  if (store === undefined || lastMs === undefined) return;
  const at = new Date(lastMs).toISOString();
  throw usageError(
    shell`store ${store} does not exist at that moment: for its last state, give --at ${at}`,
  );
}

/** Names the regions whose writes to eventual zones the restore lacks. Returns their number. */
function noteUnmerged(sources: readonly Share[]): number {
  const regions = new Map(
    sources.flatMap(({ unmerged = [] }) => unmerged).map((it) => [it.region, it]),
  );
  for (const { region, sinceMs, location } of regions.values())
    note(
      `eventual zones lack what ${region} wrote after ${new Date(sinceMs).toISOString()}: ` +
        `for that, restore them from ${location}`,
    );
  return regions.size;
}

function rootsInWords({ roots: [first = "/", ...others] }: Share, all: readonly Share[]): string {
  if (all.length === 1 || others.length === 0) return first;
  return `${first} and ${counted(others.length, "other zone")}`;
}

function sourceJson({ store, manifest, atMs, roots }: Share): object {
  return { id: manifest.id, location: store.location, at: new Date(atMs).toISOString(), roots };
}

/** The totals include the stores. */
async function tell(
  result: Awaited<ReturnType<typeof restoreBackup>> &
    Record<"id" | "at", string> &
    Record<"lacks" | "sources", unknown>,
  restored: readonly RestoredStore[],
  { output }: RestoreChoice,
): Promise<void> {
  for (const { path, reason } of result.unrestored) note(`${path}: ${reason}`);
  for (const { name, warnings } of restored.filter((it) => it.outcome === "unchanged"))
    for (const it of warnings) note(`store ${name}: ${it}`);
  const stores = restored.map(({ difference, ...store }) => {
    const { created, changed, deleted } = difference;
    return {
      ...store,
      ...difference,
      created: created.length,
      changed: changed.length,
      deleted: deleted.length,
    };
  });
  const [created, changed, unchanged, skipped] = (
    ["created", "changed", "unchanged", "skipped"] as const
  ).map((kind) => stores.reduce((sum, store) => sum + store[kind], result[kind]));
  if (output === "json")
    return await printJson({ ...result, created, changed, unchanged, skipped, stores });
  const lines = restored.map(
    (it) => `store ${it.name} is ${it.outcome}: ${differenceInWords(it.difference)}\n`,
  );
  await print(
    `${lines.join("")}as of ${result.at}: ${created} created, ${changed} changed, ` +
      `${unchanged} unchanged, ${skipped} ephemeral skipped\n`,
  );
  for (const { path, reason } of result.refused) note(`${path}: ${reason}`);
}

function noteKept(kept: string): void {
  if (kept === storesPath) return note("kept the present stores, with their settings and quotas");
  const [what, it] = kept.endsWith("/token") ? ["fencing token", "it"] : ["access rules", "them"];
  note(`kept the present ${what} in ${kept}: to replace ${it}, restore with that --path`);
}
