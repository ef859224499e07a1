import { type Lacking, zonesPath } from "@meridian/tree";
import type { Encodable, IChange, ICommand } from "@meridian/wire";

/** A command that a puller proposes. It stays in its wire form, and so bypasses the codec. */
export type PulledCommand = Encodable<ICommand>;

/** The flags that make members apply a command by the rules that all of them have. */
export function rulesFor(
  { applyRemote, seedRemote }: PulledCommand,
  lacking: Lacking,
): Pick<PulledCommand, "copiesCounters" | "dropsInSteps"> {
  const isCopy = (seedRemote ?? applyRemote?.range) !== undefined;
  const bringsZones =
    applyRemote?.transactions?.some(({ changes }) => {
      return changes?.some(({ path }) => path === zonesPath);
    }) === true;
  return {
    copiesCounters: isCopy && !lacking.has("copied-counters"),
    dropsInSteps: bringsZones && !lacking.has("stepped-drops"),
  };
}

/**
 * Whether the changes contain merged state that members running earlier releases would partly lose.
 */
export function hasAuthors({ applyRemote, seedRemote }: PulledCommand): boolean {
  const changes =
    seedRemote?.nodes ?? applyRemote?.transactions?.flatMap((each) => each.changes ?? []);
  return changes?.some(({ merged }) => (merged?.authors?.length ?? 0) > 0) === true;
}

/** Rewrites changes for members that do not support null data. */
export function withoutNull(changes: readonly IChange[]): readonly IChange[] {
  return changes.map((change) => (change.isNull ? { ...change, isNull: false } : change));
}
