import { note } from "../output/print.ts";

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
    this.regions.push(region);
    note(`not known: ${region} did not respond, so the list may be incomplete`);
  };
}
