import { note } from "../output/print.ts";

/** Collects the regions that a list leaves out, and says on standard error that it does. */
export class Unanswered {
  readonly regions: string[] = [];

  /** The option of the SDK's lists. */
  readonly onUnanswered = (region: string): void => {
    this.regions.push(region);
    note(`not known: ${region} did not respond, so the list may be incomplete`);
  };
}
