import { execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

import { cleanEnvironment, root } from "../support/program.ts";
import type { Scratch } from "../support/scratch.ts";

export const languages = ["go", "python"] as const;
export type Language = (typeof languages)[number];

/** The arguments of a command. */
export type Fields = Readonly<Record<string, string | number>>;

interface Answer {
  readonly id: number;
  readonly value?: unknown;
  /** The error's code, or "" after a success. */
  readonly code: string;
  readonly message: string;
}

/** Builds the drivers, and returns their command lines. */
export async function buildDrivers(scratch: Scratch): Promise<Record<Language, readonly string[]>> {
  const [run, go] = [promisify(execFile), join(scratch.path, "driver")];
  await run("go", ["test", "-c", "-vet=off", "-o", go], { cwd: join(root, "packages/go") });
  const { stdout } = await run("node", [join(root, "test/libraries/tools.mjs"), "--python"]);
  return { go: [go], python: [stdout, join(root, "packages/python/test/driver.py"), scratch.path] };
}

/** A process with one client of a library. It takes concurrent commands as lines of JSON. */
export class Driver implements Disposable {
  readonly #child;
  readonly #waiting: ((answer: Answer) => void)[] = [];
  readonly #ended: Promise<Answer>;

  constructor([command = "", ...args]: readonly string[]) {
    const env = { ...cleanEnvironment(), PYTHONPATH: join(root, "packages/python/src") };
    this.#child = spawn(command, args, { env, stdio: ["pipe", "pipe", "inherit"] });
    createInterface(this.#child.stdout).on("line", (line) => {
      const answer = JSON.parse(line) as Answer;
      this.#waiting[answer.id]?.(answer);
    });
    this.#ended = new Promise((resolve) => {
      const end = (why: unknown): void => resolve({ id: 0, code: "EXIT", message: String(why) });
      this.#child.on("close", end).on("error", end).stdin.on("error", end);
    });
  }

  /** Runs a command that must succeed, and returns its value. */
  async ok<T>(op: string, fields: Fields = {}): Promise<T> {
    const { value, code, message } = await this.#ask(op, fields);
    if (code !== "") throw new Error(`${op}: ${code}: ${message}`);
    return value as T;
  }

  /** Runs a command, and returns its error's code. */
  async code(op: string, fields: Fields = {}): Promise<string> {
    const { code, message } = await this.#ask(op, fields);
    return code === "CRASH" ? message : code;
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  [Symbol.dispose](): void {
    this.signal("SIGKILL");
  }

  #ask(op: string, fields: Fields): Promise<Answer> {
    this.#child.stdin.write(`${JSON.stringify({ id: this.#waiting.length, op, ...fields })}\n`);
    return Promise.race([new Promise<Answer>((done) => this.#waiting.push(done)), this.#ended]);
  }
}
