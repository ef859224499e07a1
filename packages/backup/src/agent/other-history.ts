import type { FleetStatus } from "@meridian/admin";
import { OperatorError } from "@meridian/input";
import type { Manifest } from "../archive/format.ts";
import { listBackups } from "../archive/reader.ts";
import { incarnationOf } from "../moments/lineage.ts";
import { coveredUntil } from "../moments/spans.ts";
import type { BackupStore } from "../store/store.ts";
import { reasonOf } from "./refusal.ts";
import { type BackupWorld, pause } from "./world.ts";

/** A backup that is about to begin. */
interface Writer {
  readonly store: BackupStore;
  /** The cluster from which it is read. */
  readonly source: string;
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
}

/** The running backup of an idle cluster advances within this time. */
const advanceMsMax = 15_000;
const pollMs = 1_000;

/** Thrown when a location belongs to an earlier incarnation that is still being backed up. */
export class OtherHistoryError extends OperatorError {
  override readonly name = "OtherHistoryError";

  constructor({ store, source }: Writer, own: number, other: Manifest) {
    super(
      "INCOMPLETE",
      `this ${source} is in incarnation ${own}, but incarnation ${incarnationOf(other, source)} ` +
        `still runs, and is being backed up to ${other.id} in ${store.location}. Give a ` +
        `rehearsal a location of its own. After a real restore, stop the old nodes, and start ` +
        `this command again`,
    );
  }
}

/**
 * Keeps a restored copy of a cluster out of the location of the original, while that one runs. The
 * backup of a lost cluster looks open for a while too, so it watches whether the backup advances.
 * A fork that it misses is found by the commands that read the location.
 * @throws {OtherHistoryError} if such a backup gets a moment after this call began.
 */
export async function refuseOtherHistory(
  world: BackupWorld,
  { clusters }: FleetStatus,
  writer: Writer,
): Promise<void> {
  const { store, source, note, signal } = writer;
  const own = clusters[source]?.incarnation ?? 1;
  if (own <= 1) return;
  const startMs = world.wallMs();
  const reachMs = (it: Manifest): number => coveredUntil(it, source);
  const running = async (): Promise<readonly Manifest[]> => {
    const all = await listBackups(store).catch((error: unknown) => {
      note(`cannot check ${store.location} for another history: ${reasonOf(error)}`);
      return [];
    });
    return all.filter((it) => {
      const isEarlier = it.region === source && incarnationOf(it, source) < own;
      const isOpen = (it.openUntilMs ?? 0) > world.wallMs();
      return isEarlier && isOpen && reachMs(it) > world.wallMs() - advanceMsMax;
    });
  };
  let found = await running();
  if (found[0] !== undefined)
    note(`checking that ${found[0].id}, of an earlier history, has ended`);
  const knownMs = Math.max(startMs, ...found.map(reachMs));
  for (let waitedMs = 0; found.length > 0 && waitedMs < advanceMsMax; waitedMs += pollMs) {
    await pause(world, pollMs, signal);
    if (signal.aborted) return;
    found = await running();
    const live = found.find((it) => reachMs(it) > knownMs);
    if (live !== undefined) throw new OtherHistoryError(writer, own, live);
  }
}
