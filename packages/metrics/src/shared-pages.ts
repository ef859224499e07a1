import { setImmediate } from "node:timers/promises";
import { expose, type Exposition, type Family } from "./family.ts";

/** A page of metrics. Its readers share it, and must not change it. */
interface MetricsPage {
  readonly contentType: string;
  readonly body: Buffer;
}

/**
 * Builds one page of metrics at a time, each in a new turn of the event loop. All scrapes that wait
 * get the same page, so a crowd of them costs no more than two.
 */
export class SharedPages {
  readonly #families: () => Promise<readonly Family[]> | readonly Family[];
  /** The pages whose build has not begun. */
  readonly #waiting = new Map<Exposition, Promise<MetricsPage>>();
  #idle: Promise<unknown> = Promise.resolve();

  constructor(families: () => Promise<readonly Family[]> | readonly Family[]) {
    this.#families = families;
  }

  /** A page whose values are collected after this call. */
  next(format: Exposition): Promise<MetricsPage> {
    return this.#waiting.getOrInsertComputed(format, () => {
      const page = this.#build(format, this.#idle);
      this.#idle = Promise.allSettled([page]).then(() => undefined);
      return page;
    });
  }

  async #build(format: Exposition, idle: Promise<unknown>): Promise<MetricsPage> {
    await idle;
    await setImmediate();
    this.#waiting.delete(format);
    const { contentType, text } = await expose(await this.#families(), format);
    return { contentType, body: Buffer.from(text) };
  }
}
