import { once } from "node:events";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";

/** Where the CLI's `bundle.mjs` puts the library, relative to this file. */
const bundled = "../../../../cli/dist/bundle/bcrypt.cjs";

const program = `
  const { parentPort, workerData } = require("node:worker_threads");
  const { compareSync } = require(workerData);
  parentPort.on("message", (pair) => parentPort.postMessage(compareSync(...pair)));`;

/** Whether a hash is bcrypt's, as those of users that came from etcd's snapshot are. */
export function isBcrypt(hash: string): boolean {
  return /^\$2[aby]\$(?:0[4-9]|[12]\d|3[01])\$[\d./A-Za-z]{53}$/.test(hash);
}

/**
 * Checks passwords against bcrypt's hashes in turn, on a thread that exists only meanwhile. The
 * library's own asynchronous calls hold the event loop for 100 ms at a time.
 */
export class BcryptThread {
  #worker: Worker | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  matches(password: string, hash: string): Promise<boolean> {
    const check = (): Promise<boolean> => this.#check(password, hash);
    const result = this.#last.then(check, check);
    this.#last = result;
    this.#waiting += 1;
    return result;
  }

  async #check(password: string, hash: string): Promise<boolean> {
    let isMatch: unknown;
    try {
      this.#worker ??= new Worker(program, { eval: true, execArgv: [], workerData: libraryFile() });
      this.#worker.postMessage([password, hash], []);
      [isMatch] = (await once(this.#worker, "message")) as unknown[];
      return isMatch === true;
    } finally {
      this.#waiting -= 1;
      if (isMatch === undefined) this.#stop();
      // The node's next login comes only once this one has ended.
      else process.nextTick(() => this.#waiting === 0 && this.#stop());
    }
  }

  #stop(): void {
    void this.#worker?.terminate();
    this.#worker = undefined;
  }
}

function libraryFile(): string {
  const copy = fileURLToPath(new URL(bundled, import.meta.url));
  return existsSync(copy) ? copy : createRequire(import.meta.url).resolve("bcryptjs");
}
