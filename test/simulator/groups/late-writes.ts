import { MeridianError } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { type Stage, writerRegions } from "../writers/stage.ts";

/**
 * Creates counters in a zone that accepts provisional writes. No two writes share a path, so a
 * counter exceeds 1 only if its write is replayed twice.
 */
export class LateWrites {
  readonly #stage: Stage;
  readonly #counter: Counter;
  readonly #zone: string;
  readonly #acknowledged: string[] = [];
  readonly #writers: Promise<void>[] = [];
  #isOver = false;

  constructor(stage: Stage, counter: Counter, zone: string) {
    this.#stage = stage;
    this.#counter = counter;
    this.#zone = zone;
  }

  start(): void {
    this.#writers.push(...this.#stage.clients.map((process) => this.#write(process)));
  }

  /** Stops the clients. Every acknowledged write must be committed at the zone's home, once. */
  async end(): Promise<void> {
    const stage = this.#stage;
    this.#isOver = true;
    await stage.done(Promise.all(this.#writers));
    await stage.scene.until("all provisional writes are settled", () => {
      return writerRegions.every(
        (it) => stage.group(it).leader?.tree.provisional.pendingCount === 0,
      );
    });
    for (const { client } of stage.clients) {
      const lost = (await stage.done(client.receipts())).find(({ state }) => state !== "COMMITTED");
      must(lost === undefined, () => `${lost?.path} is ${lost?.state}: ${lost?.detail}`);
    }
    const { client } = stage.client("apac");
    const options = { consistency: "strict", withData: true } as const;
    const { children } = await stage.done(client.children(this.#zone, options));
    for (const { name, data } of children) {
      must(Buffer.from(data ?? "").toString() === "1", () => `${name} was counted twice`);
    }
    const found = new Set(children.map(({ name }) => name));
    for (const name of this.#acknowledged) must(found.has(name), () => `${name} is lost`);
  }

  async #write({ client, runtime, region }: ClientProcess): Promise<void> {
    for (let number = 0; !this.#isOver; number += 1) {
      const name = `${region}-${number}`;
      try {
        const { receipt } = await client.create(`${this.#zone}/${name}`, "1", {
          deadlineMs: 3_000,
        });
        this.#acknowledged.push(name);
        if (receipt.provisional) this.#counter.count("provisional writes");
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
      }
      await runtime.pause(1_200);
    }
  }
}
