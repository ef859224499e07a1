import type { IListJournalResponse } from "@meridian/wire";

import { note } from "../output/print.ts";

/** A page of a list that the admin API gathers from all regions. */
type Page<T> = Omit<IListJournalResponse, "entries"> & { readonly entries: readonly T[] };

const pageMax = 1_000;

/** Collects what a list leaves out, and says on standard error that it does. */
export class Unanswered {
  readonly regions: string[] = [];
  readonly omitted: { readonly region: string; readonly cause: string }[] = [];

  /** The option of the SDK's lists. */
  readonly onOmitted = (region: string, cause: string): void => {
    if (this.omitted.some((it) => it.region === region && it.cause === cause)) return;
    this.omitted.push({ region, cause });
    const why =
      cause === "residency"
        ? "has entries that a residency keeps out of your region; ask from a permitted one"
        : "keeps only its newest entries";
    note(`not shown: ${region} ${why}`);
  };

  /** The option of the SDK's lists. */
  readonly onUnanswered = (region: string): void => {
    if (this.regions.includes(region)) return;
    this.regions.push(region);
    note(`not known: ${region} did not respond, so the list may be incomplete`);
  };

  /** Reads pages until it has `limit` entries or all, and returns them newest first. */
  async gather<T extends { readonly id: string; readonly timeMs: number }>(
    read: (page: { readonly limit: number; readonly after: string }) => Promise<Page<T>>,
    limit: number = Infinity,
  ): Promise<readonly T[]> {
    const found = new Map<string, T>();
    const pages: Page<T>[] = [];
    do {
      const after = pages.at(-1)?.next ?? "";
      const page = await read({ limit: Math.min(limit - found.size, pageMax), after });
      pages.push(page);
      for (const entry of page.entries) found.set(entry.id, entry);
    } while (pages.at(-1)?.next !== "" && found.size < limit);
    for (const { unanswered, omitted } of pages) {
      for (const region of unanswered) this.onUnanswered(region);
      for (const { region, cause } of omitted) this.onOmitted(region, cause);
    }
    return [...found.values()].toSorted((a, b) => b.timeMs - a.timeMs);
  }
}
