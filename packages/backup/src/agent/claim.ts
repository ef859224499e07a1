import { createHash } from "node:crypto";
import { durationText } from "@meridian/input";
import { randomName } from "../archive/writer.ts";
import { ArchivedError } from "../store/archived-error.ts";
import { SealedError } from "../store/sealed-store.ts";
import type { BackupStore } from "../store/store.ts";
import { LocationError } from "./location-error.ts";
import { type BackupWorld, pause } from "./world.ts";

/** Interval at which the holder rewrites its claim. */
export const renewalMs = 5_000;
/** A waiting agent takes a claim that it has seen unchanged for this long. */
const takeoverMs = 20_000;
const pollMs = 2_000;
const released = "released\n";

/**
 * A file in a backup location that says which agent writes one series of backups there. It needs no
 * agreement between clocks, and no entry in a cluster's log.
 *
 * The claim only saves work. If two agents take it at once, each writes a backup of its own, until
 * one of them finds the other's name in the file.
 */
export class Claim {
  /** Whether another agent held the claim when it was last read. */
  isAnothers = false;
  readonly #world: BackupWorld;
  readonly #store: BackupStore;
  readonly #file: string;
  readonly #name: string;
  #renewals = 0;
  #hasHeld = false;

  constructor(world: BackupWorld, store: BackupStore, series: string) {
    this.#world = world;
    this.#store = store;
    this.#file = `agents/${createHash("sha256").update(series).digest("hex").slice(0, 16)}`;
    this.#name = [1, 2, 3].map(() => randomName(() => world.runtime.random())).join("");
  }

  /**
   * Waits until the claim is free, and takes it, unless the signal aborts first. The other agent's
   * time runs only while `isAble`: an outage of the cluster is not that agent's fault.
   */
  async take(
    isAble: () => boolean,
    note: (text: string) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const { runtime } = this.#world;
    const { location } = this.#store;
    let seen: { readonly text: string | undefined; readonly atMs: number } | undefined;
    for (let text = await this.#read(); this.isAnothers; text = await this.#read()) {
      if (seen === undefined) note(`another agent writes to ${location}; waiting to take over`);
      if (seen === undefined || seen.text !== text || !isAble())
        seen = { text, atMs: runtime.nowMs() };
      else if (runtime.nowMs() - seen.atMs >= takeoverMs) {
        note(`the other agent has been silent for ${durationText(takeoverMs)}; taking over`);
        break;
      }
      await pause(this.#world, pollMs, signal);
      if (signal.aborted) return;
    }
    await this.#write();
    this.isAnothers = false;
    this.#hasHeld = true;
  }

  /**
   * Whether this agent still holds the claim.
   * @throws {LocationError} if the file is gone, and the backup presumably with it.
   */
  async isHeld(): Promise<boolean> {
    const text = await this.#read();
    if (text !== undefined) return text.startsWith(this.#name);
    throw new LocationError(`${this.#store.location} has lost its files`, { isLoss: true });
  }

  /** Shows that this agent is at work. Returns false if another one has taken over. */
  async renew(): Promise<boolean> {
    if (!(await this.isHeld())) return false;
    await this.#write();
    return true;
  }

  /** Lets a waiting agent take over at once. */
  async release(): Promise<void> {
    if (!this.#hasHeld || !(await this.#read())?.startsWith(this.#name)) return;
    await this.#store.write(this.#file, Buffer.from(released));
  }

  #write(): Promise<void> {
    this.#renewals += 1;
    return this.#store.write(this.#file, Buffer.from(`${this.#name} ${this.#renewals}\n`));
  }

  async #read(): Promise<string | undefined> {
    const text = await this.#store.read(this.#file).then(
      (content) => content?.toString(),
      (error: Error) => {
        // No agent has renewed this claim for days.
        if (error instanceof ArchivedError) return released;
        // After a change of the key, the new agent takes over, and the old one stays out.
        if (!(error.cause instanceof SealedError)) throw error;
        this.isAnothers = true;
        if (this.#hasHeld) throw error;
        return "sealed";
      },
    );
    this.isAnothers = text !== undefined && text !== released && !text.startsWith(this.#name);
    return text;
  }
}
