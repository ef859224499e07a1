import { zonesPath } from "@meridian/tree";
import type { Encodable, ICommand } from "@meridian/wire";

/** A command that a puller proposes. It stays in its wire form, and so bypasses the codec. */
export type PulledCommand = Encodable<ICommand>;

/** The flags that make members apply a command by today's rules; see `EntryRules`. */
export function rulesFor({
  applyRemote,
  seedRemote,
}: PulledCommand): Pick<PulledCommand, "copiesCounters" | "dropsInSteps" | "tracksConflicts"> {
  const isCopy = (seedRemote ?? applyRemote?.range) !== undefined;
  const bringsZones =
    applyRemote?.transactions?.some(({ changes }) => {
      return changes?.some(({ path }) => path === zonesPath);
    }) === true;
  return { copiesCounters: isCopy, dropsInSteps: bringsZones, tracksConflicts: true };
}
