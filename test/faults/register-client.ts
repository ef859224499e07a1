import type { Meridian, ReadOptions, VersionOptions } from "@meridian/client";

import type { Random } from "../linearizability/support/random.ts";
import { deadlineMs } from "./counter.ts";
import type { Process } from "./recorder.ts";

/** The client methods that the register workload uses. */
export interface Registers {
  get(path: string, options: ReadOptions): Promise<Versioned & { readonly text: string }>;
  set(path: string, text: string, options: VersionOptions): Promise<Versioned>;
}

interface Versioned {
  readonly stat: { readonly version: number };
}

/** Creates a register, which holds null until its first write. */
export async function prepareRegister(
  client: Pick<Meridian, "create">,
  path: string,
): Promise<void> {
  await client.create(path, "null", { parents: true });
}

/** A value and the version at which it was read. */
interface Found {
  readonly value: unknown;
  readonly version: number;
}

/** A process that performs reads, writes and compare-and-set operations on registers. */
export class RegisterClient {
  readonly #client: Registers;
  readonly #newValue: () => unknown;
  readonly #process: Process;
  readonly #found = new Map<string, Found>();

  /** `newValue` generates the values to write. The default generates unique numbers. */
  constructor(client: Registers, process: Process, newValue: () => unknown = newNumber) {
    this.#newValue = newValue;
    this.#client = client;
    this.#process = process;
  }

  /** Performs a random operation. Returns true if it was an acknowledged write. */
  async any(path: string, random: Random): Promise<boolean> {
    const found = this.#found.get(path);
    const dice = random.next();
    if (dice < 0.45) return await this.read(path);
    if (dice < 0.7 || found === undefined) return await this.write(path);
    return await this.#exchange(path, found);
  }

  /** Reads the register. Returns false, because nothing is written. */
  async read(path: string): Promise<false> {
    const outcome = await this.#process.perform(
      { f: "read", key: path, value: null },
      () => this.#client.get(path, { consistency: "strict", deadlineMs }),
      ({ text }) => JSON.parse(text) as unknown,
    );
    if (outcome.fate === "applied") {
      const { text, stat } = outcome.value;
      this.#found.set(path, { value: JSON.parse(text), version: stat.version });
    }
    return false;
  }

  /** Writes a new value. Returns true if the write was acknowledged. */
  async write(path: string): Promise<boolean> {
    const value = this.#newValue();
    const outcome = await this.#process.perform(
      { f: "write", key: path, value },
      () => this.#client.set(path, JSON.stringify(value), { deadlineMs }),
      () => value,
    );
    if (outcome.fate !== "applied") return false;
    this.#found.set(path, { value, version: outcome.value.stat.version });
    return true;
  }

  /**
   * A version identifies a value, so a write that is conditional on the version at which a value
   * was read is a compare-and-set on that value.
   */
  async #exchange(path: string, { value: old, version }: Found): Promise<boolean> {
    const value = this.#newValue();
    const outcome = await this.#process.perform(
      { f: "cas", key: path, value: [old, value] },
      () => this.#client.set(path, JSON.stringify(value), { version, deadlineMs }),
      () => [old, value],
    );
    this.#found.delete(path);
    if (outcome.fate !== "applied") return false;
    this.#found.set(path, { value, version: outcome.value.stat.version });
    return true;
  }
}

let written = 0;

function newNumber(): number {
  written += 1;
  return written;
}
