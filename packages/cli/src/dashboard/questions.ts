import type { Meridian } from "@meridian/client";
import { isKnownAge } from "@meridian/wire";

import { commandCredentials } from "../connection/certificates.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { encodeData, statJson } from "../data/format.ts";

const childrenMax = 500;
const lossesMax = 200;
/** Maximum number of bytes of a value to show. A value can be as large as a megabyte. */
const shownBytesMax = 16 * 1024;
const deadlineMs = 5_000;

/** Serves the dashboard's data queries through a client that connects on first use. */
export class DataQuestions {
  readonly #choice: PlatformChoice;
  #client: Promise<Meridian> | undefined;

  constructor(choice: PlatformChoice) {
    this.#choice = choice;
  }

  /** Returns a node with its zone, the names of its children, and its concurrent values. */
  async node(path: string): Promise<object> {
    const client = await this.#connected();
    const [node, list, zone] = await Promise.all([
      client.get(path, { deadlineMs }),
      client.children(path, { deadlineMs, limit: childrenMax }),
      client.zones.show(path, { deadlineMs }),
    ]);
    return {
      path,
      ...encodeData(node.data.subarray(0, shownBytesMax)),
      stat: statJson(node.stat),
      siblings: node.siblings.map(({ data, region }) => ({ ...encodeData(data), region })),
      children: list.names,
      more: list.more,
      zone: zone?.prefix ?? "/",
      consistency: zone?.consistency ?? "",
      owner: node.receipt.position.cluster,
      readAtMs: Date.now(),
      stalenessMs: isKnownAge(node.receipt.stalenessMs) ? node.receipt.stalenessMs : undefined,
    };
  }

  /** Lists the values that lost to concurrent writes, newest first, and the regions that failed. */
  async losses(regions: readonly string[]): Promise<object> {
    const client = await this.#connected();
    const answers = await Promise.allSettled(
      regions.map((region) => client.journal.list({ region, limit: lossesMax, deadlineMs })),
    );
    const failures = answers.filter((answer) => answer.status === "rejected");
    if (failures[0] !== undefined && failures.length === regions.length) throw failures[0].reason;
    const all = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
    // Most losses are in the journals of all regions.
    const entries = [...new Map(all.map((loss) => [loss.id, loss])).values()]
      .toSorted((a, b) => b.timeMs - a.timeMs)
      .slice(0, lossesMax)
      .map((loss) => ({ ...loss, ...encodeData(loss.data) }));
    return { entries, unreachable: regions.filter((_, at) => answers[at]?.status === "rejected") };
  }

  async close(): Promise<void> {
    const client = await this.#client?.catch(() => undefined);
    await client?.[Symbol.asyncDispose]();
  }

  #connected(): Promise<Meridian> {
    this.#client ??= this.#connect().catch((error: unknown) => {
      this.#client = undefined;
      throw error;
    });
    return this.#client;
  }

  async #connect(): Promise<Meridian> {
    const { connect } = await import("@meridian/client");
    const { asked, endpoints } = findPlatform(this.#choice);
    const credentials = this.#choice.credentials ?? commandCredentials();
    return await connect({
      endpoints,
      region: asked,
      ...credentials,
      connectDeadlineMs: deadlineMs,
    });
  }
}
