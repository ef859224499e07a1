import { type Fork, historiesOf } from "./histories.ts";
import type { Described, Target } from "./spans.ts";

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
export function forkInWords({ cluster, fromMs, histories }: Fork<Placed>): string {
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
    `out of the location`
  );
}
