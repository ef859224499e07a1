import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

import { MeridianError, type MeridianErrorCode } from "@meridian/client";

import type { Held, Locker } from "../../faults/lock-book.ts";

/** Timeout of all sessions and leases that are meant to survive the faults. */
export const sessionTimeoutMs = 12_000;

/** A line from a driver: the response to a request, or a later note from the watch that it set. */
interface Message {
  readonly id: number;
  readonly result?: unknown;
  /** UNKNOWN, or a rejection that proves that the operation had no effect. */
  readonly error?: MeridianErrorCode;
  readonly message?: string;
  readonly note?: unknown;
}

/** Handles a watch note, and returns whether more may follow. */
type Listener<Note> = (note: Note) => boolean;

/** One session of a real client, in its own process that reads requests as JSON lines. */
export class Driver implements Locker, Disposable {
  readonly name: string;
  /** The errors that left an outcome unknown, with their counts. */
  readonly errors = new Map<string, number>();
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #open = new Map<number, (answer: Message | Error) => void>();
  readonly #listeners = new Map<number, Listener<never>>();
  readonly #timeoutMs: number;
  #lastId = 0;
  #end: Error | undefined;

  constructor(
    name: string,
    [program = "", ...args]: readonly string[],
    addresses: string,
    timeoutMs = sessionTimeoutMs,
  ) {
    this.name = name;
    this.#timeoutMs = timeoutMs;
    const words = [...args, addresses, String(timeoutMs)];
    this.#child = spawn(program, words, { stdio: ["pipe", "pipe", "inherit"] });
    // Ignore a broken pipe: the process exit reports the same failure.
    this.#child.stdin.on("error", () => {});
    this.#child.once("close", (code, signal) => {
      this.#end = new Error(`the driver of ${name} ended with ${signal ?? code}`);
      for (const settle of this.#open.values()) settle(this.#end);
    });
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      this.#receive(JSON.parse(line) as Message);
    });
  }

  /** Runs an operation in the client. @throws {MeridianError} for client errors. */
  async call<Result, Note = never>(
    op: string,
    fields: object = {},
    listener?: Listener<Note>,
  ): Promise<Result> {
    if (this.#end !== undefined) throw this.#end;
    const id = (this.#lastId += 1);
    if (listener !== undefined) this.#listeners.set(id, listener);
    this.#child.stdin.write(`${JSON.stringify({ ...fields, id, op })}\n`);
    const answer = await new Promise<Message | Error>((resolve) => this.#open.set(id, resolve));
    this.#open.delete(id);
    if (answer instanceof Error) throw answer;
    const { result, error, message = "" } = answer;
    if (error === undefined) return result as Result;
    this.#listeners.delete(id);
    if (error === "UNKNOWN") this.errors.set(message, (this.errors.get(message) ?? 0) + 1);
    throw new MeridianError(error, message);
  }

  /** The library's own lock. It waits indefinitely, so that a hang is not masked. */
  lock(path: string): { acquire(): Promise<Held> } {
    return { acquire: () => this.#acquire(path) };
  }

  /** Does nothing, because a failed lock turn has already replaced the session. */
  renew(): void {}

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }

  /** The session was alive after the request was sent, which gives a lower bound on its expiry. */
  async #acquire(path: string): Promise<Held> {
    const certainUntilMs = performance.now() + this.#timeoutMs / 2;
    const token = await this.#orRenew(this.call<number | null>("lock", { path }));
    return {
      ...(token !== null && { fencingToken: token }),
      get isHeld() {
        return performance.now() < certainUntilMs;
      },
      release: () => this.#orRenew(this.call<void>("unlock", { path })).catch(ignoreRefusal),
    };
  }

  /** After an error, a library may leave its node in the lock queue. A new session removes it. */
  async #orRenew<T>(call: Promise<T>): Promise<T> {
    try {
      return await call;
    } catch (error) {
      await this.call("renew").catch(ignoreRefusal);
      throw error;
    }
  }

  #receive(message: Message): void {
    const { id, note } = message;
    if (note === undefined) this.#open.get(id)?.(message);
    else if (this.#listeners.get(id)?.(note as never) === false) this.#listeners.delete(id);
  }
}

/** Ignores a client error. @throws any other error. */
export function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof MeridianError)) throw error;
}
