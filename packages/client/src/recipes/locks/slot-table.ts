import { hasCode, tokenOf } from "@meridian/wire";
import { listed } from "../../operations/child-list.ts";
import { isCreation } from "../../operations/creation.ts";
import type { Listed } from "../../operations/result.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { MultiOperation } from "../../options.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { Runtime } from "../../runtime.ts";
import type { RecipeClient } from "../recipe-context.ts";
import type { MadeNode } from "./held-node.ts";

/** A slot that is taken. */
export interface TakenSlot {
  readonly slot: number;
  readonly path: string;
  readonly stat: Stat;
  /** Random text that identifies the attempt. */
  readonly mark: string;
  /** Data that other clients see. */
  readonly data: Uint8Array;
  readonly fencingToken: number;
}

/** Length of the mark at the beginning of a slot's data, in hexadecimal digits. */
const markLength = 32;

/**
 * A fixed number of slots below a path. A taken slot is an ephemeral node with the slot's number as
 * its name, so no slot can be taken twice.
 */
export class SlotTable {
  readonly path: string;
  readonly #client: RecipeClient;
  readonly #count: number;

  constructor(client: RecipeClient, path: string, count: number) {
    this.#client = client;
    this.path = path;
    this.#count = count;
  }

  /** A random mark that identifies an attempt to take a slot. */
  newMark(runtime: Runtime): string {
    return Buffer.from(runtime.randomBytes(markLength / 2)).toString("hex");
  }

  /** The taken slots, sorted by number. */
  async taken(how: OperationOptions = {}): Promise<Listed<TakenSlot>> {
    const options = { consistency: "strict", withStats: true, withData: true } as const;
    try {
      const list = await this.#client.children(this.path, { ...how, ...options });
      const slots = list.children
        .flatMap(({ name, stat, data }) => {
          if (!/^\d+$/.test(name) || stat === undefined || data === undefined) return [];
          const mark = Buffer.from(data.subarray(0, markLength)).toString("latin1");
          const path = `${this.path}/${name}`;
          const rest = data.subarray(markLength);
          const fencingToken = tokenOf(stat, list.receipt);
          return [{ slot: Number(name), path, stat, mark, data: rest, fencingToken }];
        })
        .sort((a, b) => a.slot - b.slot);
      return listed(list, slots);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return [];
      throw error;
    }
  }

  /** The lowest free slot. */
  async free(signal?: AbortSignal): Promise<number | undefined> {
    const taken = new Set((await this.taken({ signal })).map(({ slot }) => slot));
    for (let slot = 0; slot < this.#count; slot += 1) if (!taken.has(slot)) return slot;
    return undefined;
  }

  /** Resolves with a free slot, as soon as there is one. */
  async untilFree(signal: AbortSignal): Promise<number> {
    const free = await this.free(signal);
    if (free !== undefined) return free;
    for (;;) {
      const options = { kind: "child", consistency: "strict", withData: false, signal } as const;
      await using watch = this.#client.watch(this.path, options);
      await watch.ready;
      const freed = await this.free(signal);
      if (freed !== undefined) return freed;
      await watch.next();
      signal.throwIfAborted();
    }
  }

  /** Returns the multi operation that takes a slot. */
  taking(slot: number, mark: string, data: string | Uint8Array): MultiOperation {
    const path = `${this.path}/${slot}`;
    const bytes = Buffer.concat([Buffer.from(mark, "latin1"), Buffer.from(data)]);
    return { kind: "create", path, data: bytes, ephemeral: true, parents: true };
  }

  /** Finds the slot with this mark. The read is ordered after all writes of the session. */
  async find(mark: string, signal?: AbortSignal): Promise<MadeNode | undefined> {
    const options = { consistency: "strict", signal } as const;
    const mine = (await this.taken({ signal })).find((each) => each.mark === mark);
    if (mine === undefined) return undefined;
    const { stat, receipt } = await this.#client.exists(mine.path, options);
    if (stat === undefined || !isCreation(stat, mine.stat)) return undefined;
    return { path: mine.path, stat, receipt };
  }
}
