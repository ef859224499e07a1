import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { promisify } from "node:util";

import { LoaderProcess } from "../loader-process.ts";
import { programPath } from "../programs.ts";
import type { LoadEvents, LoadResult, Workload } from "../workload.ts";
import { zookeeperClassPath, java, javac } from "./zookeeper-programs.ts";

const program = "ZookeeperLoad";

const options = [
  // The serial collector has short pauses, and adds no threads to those of the clients.
  "-XX:+UseSerialGC",
  "-Xms512m",
  "-Xmx1g",
  "-Xmn256m",
  // Use small stacks, because every session has two threads.
  "-Xss256k",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
];

/** The loader that uses ZooKeeper's own Java client. It is compiled before its first workload. */
export class ZookeeperLoader implements AsyncDisposable {
  readonly #classes: string;
  readonly #process: LoaderProcess;
  #isCompiled = false;

  /** `classes` is the directory for the compiled program. It need not exist. */
  constructor(classes: string, cores?: readonly number[]) {
    this.#classes = classes;
    const args = [...options, "-cp", `${classes}:${zookeeperClassPath}`, program];
    this.#process = new LoaderProcess({ command: java, args, cores });
  }

  /** Runs a workload. Calls must not overlap. */
  async run(workload: Workload, ground: LoadGround, events: LoadEvents): Promise<LoadResult> {
    if (!this.#isCompiled) {
      mkdirSync(this.#classes, { recursive: true });
      const source = programPath("zookeeperLoader");
      await promisify(execFile)(javac, ["-d", this.#classes, "-cp", zookeeperClassPath, source]);
      this.#isCompiled = true;
    }
    return await this.#process.run(taskOf(workload, ground), events);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]();
  }
}

/** The servers and the path that a workload runs against. */
export interface LoadGround {
  /** host:port of each server. The first connection uses the first one. */
  readonly servers: readonly string[];
  /** Path of the parent of all keys. */
  readonly parent: string;
}

/** Formats a workload as an input line for the Java loader. */
export function taskOf(workload: Workload, { servers, parent }: LoadGround): string {
  return Object.entries({ ...workload, servers: servers.join(","), parent })
    .map(([name, value]) => `${name}=${value}`)
    .join(" ");
}
