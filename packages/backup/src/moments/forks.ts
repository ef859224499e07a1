import { confirmationName } from "../restores.ts";
import { type Fork, historiesOf } from "./histories.ts";
import { incarnationOf } from "./lineage.ts";
import { type Described, sourceOf, type Target } from "./spans.ts";

/** A backup that may know its location. */
interface Placed extends Described {
  readonly store?: { readonly location: string };
}

/** A message names this many backups of a history, the latest ones. */
const namedMax = 4;

/** The forks that leave the latest state of a cluster or a subtree undecided. */
export function openForks<Backup extends Described>(
  backups: readonly Backup[],
): readonly Fork<Backup>[] {
  const targets = new Map<string, Target>();
  for (const { path, incarnations = {} } of backups.map(({ manifest }) => manifest))
    for (const [cluster, incarnation] of Object.entries(incarnations)) {
      if (incarnation <= 1) continue;
      targets.set(cluster, { cluster });
      if (path !== "/") targets.set(path, { path });
    }
  const forks = [...targets.values()].flatMap((it) => historiesOf(backups, it).forks);
  const open = forks.filter(({ untilMs }) => untilMs === Infinity);
  const keyOf = ({ cluster, histories }: Fork): string =>
    [cluster, ...histories.map((it) => it.incarnation)].join();
  return [...new Map(open.map((it) => [keyOf(it), it])).values()];
}

/** Names the histories of a fork by their backups, and says how to choose. */
export function forkInWords({ cluster, fromMs, histories, unrecorded }: Fork<Placed>): string {
  const choices = histories.map(({ incarnation, backups }) => {
    const names = backups.slice(-namedMax).map(({ manifest: { id }, store }) => {
      return store === undefined ? id : `${id} (${store.location})`;
    });
    const more = backups.length > namedMax ? ` and ${backups.length - namedMax} earlier` : "";
    return `incarnation ${incarnation} is in ${names.join(", ")}${more}`;
  });
  return (
    `${cluster} has two histories since ${new Date(fromMs).toISOString()}, as when a rehearsal ` +
    `is backed up beside production: ${choices.join("; ")}. Move the backups of the wrong one ` +
    `out of the location${unrecorded === undefined ? "" : confirmationOf(unrecorded)}`
  );
}

/** Names the last backup of a history that another has replaced, and that may be the true one. */
export function replacementInWords({ manifest, store }: Placed): string {
  const place = store === undefined ? "" : ` in ${store.location}`;
  return (
    `${manifest.id}${place} ends an earlier history of ${sourceOf(manifest) || "the cluster"}. ` +
    `If the later history is only a rehearsal, move its backups out of the location`
  );
}

function confirmationOf({ manifest, store }: Placed): string {
  const cluster = sourceOf(manifest);
  const incarnation = incarnationOf(manifest, cluster);
  const file = confirmationName(cluster, incarnation);
  return (
    `. The restore that began incarnation ${incarnation} of ${cluster} has left no record in ` +
    `${store?.location ?? "the location"}. If it was a real one, create the empty file ${file}`
  );
}
