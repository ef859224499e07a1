import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { getPriority, setPriority } from "node:os";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";
import { cleanEnvironment, root } from "../support/program.ts";

/** A bundle starts in a fifth of the time. It lies in the checkout, to find the other modules. */
const main = `${root}.test-results/offender.mjs`;
buildSync({
  entryPoints: [fileURLToPath(new URL("offender-main.ts", import.meta.url))],
  outfile: main,
  bundle: true,
  format: "esm",
  platform: "node",
  target: "node26",
  external: ["@grpc/*", "protobufjs", "@meridian/doors/etcd-protocol"],
});

/** A process that commits an offence until it is disposed of. */
export class Offender implements AsyncDisposable {
  readonly refusals: string[] = [];
  /** Resolves once it has asked for all that it wants. */
  readonly done: Promise<void>;
  readonly #child: ChildProcess;

  constructor(name: string, address: string) {
    this.#child = fork(main, [name, address], { execArgv: [], env: cleanEnvironment() });
    // A real offender has a machine of its own.
    setPriority(this.#child.pid ?? NaN, Math.min(19, getPriority() + 5));
    this.done = new Promise((resolve, reject) => {
      this.#child.on("message", ({ refusal }: { refusal?: string }) => {
        if (refusal === undefined) resolve();
        else this.refusals.push(refusal);
      });
      this.#child.once("exit", (code) => reject(new Error(`the offender ended with ${code}`)));
    });
    this.done.catch(() => undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.kill("SIGKILL")) await once(this.#child, "exit");
  }
}
