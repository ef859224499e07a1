import { type FleetStatus, reportBackup } from "@meridian/admin";
import type { BackupReport } from "@meridian/tree";
import type { Part } from "./parts.ts";
import { isRefusal, reasonOf } from "./refusal.ts";
import type { BackupWorld, WorldChannel } from "./world.ts";

/** Default interval between the reports to one cluster. Each is an entry in its log. */
export const reportMsDefault = 60_000;
/** Shortest interval before a report with news, or after one that failed. */
const soonMs = 5_000;

/** The last report to a cluster. */
interface Sent {
  /** When it ended; Infinity while it is under way. */
  readonly endedMs: number;
  readonly news: string;
  /** Whether a repetition might succeed where it has failed. */
  readonly isOwed: boolean;
  /** Why it failed; "" if it did not. */
  readonly failure: string;
}

/** Sends the reports of one part. Only time and news make one due, and no write of the platform. */
export class Reporter {
  readonly #world: BackupWorld;
  readonly #periodMs: number;
  readonly #look: (cluster: string) => Promise<FleetStatus>;
  readonly #sent = new Map<string, Sent>();
  readonly #channels = new Set<WorldChannel>();
  #isClosed = false;

  constructor(
    world: BackupWorld,
    periodMs: number,
    look: (cluster: string) => Promise<FleetStatus>,
  ) {
    this.#world = world;
    this.#periodMs = periodMs;
    this.#look = look;
  }

  /** Whether a cluster's report is due. `news` is a text that changes when one is due early. */
  isDue(cluster: string, news: string): boolean {
    const sent = this.#sent.get(cluster);
    if (sent === undefined) return true;
    const isUrgent = sent.isOwed || sent.news !== news;
    const waitMs = isUrgent ? Math.min(soonMs, this.#periodMs) : this.#periodMs;
    return this.#world.runtime.nowMs() - sent.endedMs >= waitMs;
  }

  /** Sends a report. A failure is noted, once while it lasts, and never stops the backup. */
  async send(
    { cluster, region }: Part & { readonly cluster: string },
    contentFor: (incarnation: number) => Omit<BackupReport, "periodMs">,
    news: string = "",
  ): Promise<void> {
    const before = this.#sent.get(cluster)?.failure ?? "";
    let outcome = { isOwed: false, failure: "" };
    this.#sent.set(cluster, { endedMs: Infinity, news, isOwed: false, failure: before });
    try {
      const fleet = await this.#look(cluster);
      const content = contentFor(fleet.clusters[cluster]?.incarnation || 1);
      const access = {
        look: () => Promise.resolve(fleet),
        withChannel: <T>(address: string, work: (channel: WorldChannel) => Promise<T>) =>
          this.#withChannel(this.#world.openChannel(address, region), work),
      };
      await reportBackup(access, cluster, { ...content, periodMs: this.#periodMs });
    } catch (error) {
      outcome = { isOwed: !isRefusal(error), failure: reasonOf(error) };
    }
    const { failure, isOwed } = outcome;
    // An outage has many messages, of which the first will do.
    const isKnown = failure === before || (isOwed && before !== "");
    if (failure !== "" && !isKnown && !this.#isClosed)
      this.#world.note(`cannot report to ${cluster}: ${failure}; the backup is not affected`);
    this.#sent.set(cluster, { endedMs: this.#world.runtime.nowMs(), news, ...outcome });
  }

  /** Lets a period pass for a cluster of which the backup has no zone. */
  skip(cluster: string, news: string): void {
    const endedMs = this.#world.runtime.nowMs();
    this.#sent.set(cluster, { endedMs, news, isOwed: false, failure: "" });
  }

  /** Gives up the reports that are under way. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#channels].map(async (channel) => await channel.close()));
  }

  async #withChannel<T>(
    channel: WorldChannel,
    work: (channel: WorldChannel) => Promise<T>,
  ): Promise<T> {
    this.#channels.add(channel);
    try {
      return await work(channel);
    } finally {
      this.#channels.delete(channel);
      await channel.close();
    }
  }
}
