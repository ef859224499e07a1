import type { Locker } from "../../faults/lock-book.ts";
import type { Stage } from "../stage.ts";
import { Driver, sessionTimeoutMs } from "./driver.ts";
import type { Library, Programs } from "./programs.ts";
import { SdkClient } from "./sdk-client.ts";

/** Opens sessions on a stage for every kind of client, and stops their processes. */
export class Clients implements Disposable {
  readonly #stage: Stage;
  readonly #programs: Programs;
  readonly #drivers: Driver[] = [];

  constructor(stage: Stage, programs: Programs) {
    this.#stage = stage;
    this.#programs = programs;
  }

  /** The errors that left outcomes unknown, by library and message. */
  get errors(): Readonly<Record<string, number>> {
    const all: Record<string, number> = {};
    for (const { name, errors } of this.#drivers) {
      for (const [message, count] of errors) {
        const key = `${name}: ${message.replaceAll(/[\d.:]{9,}/g, "…")}`;
        all[key] = (all[key] ?? 0) + count;
      }
    }
    return all;
  }

  async driver(library: Library): Promise<Driver> {
    const addresses = await this.#stage.wayTo(library === "clientv3" ? "etcd" : "zookeeper");
    const driver = new Driver(library, this.#programs[library], addresses);
    this.#drivers.push(driver);
    return driver;
  }

  async sdk(): Promise<SdkClient> {
    return new SdkClient(await this.#stage.connectByProxy({ sessionTimeoutMs }), this.#stage.root);
  }

  /** Opens a dedicated session for one lock, because a failed turn replaces the session. */
  locker(library: Library | "sdk"): Promise<Locker> {
    return library === "sdk" ? this.sdk() : this.driver(library);
  }

  [Symbol.dispose](): void {
    for (const driver of this.#drivers) driver[Symbol.dispose]();
  }
}
