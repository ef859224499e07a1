import { hasCode, MeridianError } from "@meridian/wire";
import type { InQueue } from "../../operations/child-list.ts";
import { isCreation } from "../../operations/creation.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { Child } from "../../operations/result.ts";
import type { ChildrenOptions, MultiOperation } from "../../options.ts";
import { HeldNode, lastMadeBy, type MadeNode } from "../locks/held-node.ts";
import type { RecipeClient, RenewingSessions } from "../recipe-context.ts";
import { Backoff } from "../waiting/backoff.ts";
import { QueueItem } from "./queue-item.ts";

/** Number of extra items to read beyond those requested, because some may already be claimed. */
const lookahead = 32;
const pageMax = 1_000;
const markBytes = 16;

/** An item that had no claim when it was listed. */
type Free = Child & { readonly stat: Stat };

/** The result of an attempt to take items. */
export interface Grabbed {
  readonly items: readonly QueueItem[];
  /** When the next item is due, according to the servers' clock. Infinity if there is none. */
  readonly nextDueMs: number;
}

/**
 * Claims items from a queue. A client owns an item once it has created the item's ephemeral child.
 */
export class QueueClaims {
  readonly #renewing: RenewingSessions;
  readonly #folder: string;
  readonly #dueAtMs: (name: string) => number;

  /** `dueAtMs` extracts an item's due time from its name. -Infinity means that it is always due. */
  constructor(renewing: RenewingSessions, folder: string, dueAtMs: (name: string) => number) {
    this.#renewing = renewing;
    this.#folder = folder;
    this.#dueAtMs = dueAtMs;
  }

  /**
   * Claims up to `count` unclaimed items from the head of the queue. `clock` has the servers' time.
   */
  async grab(count: number, clock: () => Promise<number>, signal: AbortSignal): Promise<Grabbed> {
    const items: QueueItem[] = [];
    try {
      for (let after: string | undefined = ""; after !== undefined;) {
        const page = await this.#page(after, count, signal);
        const nowMs = page.free.length === 0 ? 0 : await clock();
        const early = page.free.find(({ name }) => this.#dueAtMs(name) > nowMs);
        const due = page.free.filter(({ name }) => this.#dueAtMs(name) <= nowMs);
        await this.#takeSome(due, count, items, signal);
        // The process may have been stopped since, and another consumer may have got the item.
        if (items.some(({ isHeld }) => !isHeld))
          throw new MeridianError("SESSION_EXPIRED", `a claim in ${this.#folder} has expired`);
        if (items.length >= count) break;
        if (early !== undefined) return { items, nextDueMs: this.#dueAtMs(early.name) };
        after = page.next;
      }
      return { items, nextDueMs: Infinity };
    } catch (error) {
      for (const item of items) void item.release();
      throw error;
    }
  }

  /** Reads one page of unclaimed items. */
  async #page(
    after: string,
    count: number,
    signal: AbortSignal,
  ): Promise<{ readonly free: readonly Free[]; readonly next: string | undefined }> {
    const limit = Math.min(count + lookahead, pageMax);
    const options: ChildrenOptions & InQueue = { withStats: true, onlyLeaves: true, limit, signal };
    try {
      const { client } = this.#renewing.context;
      const list = await client.children(this.#folder, {
        ...options,
        consistency: "strict",
        startAfter: after,
      });
      const free = list.children.filter((child): child is Free => child.stat?.numChildren === 0);
      return { free, next: list.more ? list.names.at(-1) : undefined };
    } catch (error) {
      if (!hasCode(error, "NO_NODE")) throw error;
      return { free: [], next: undefined };
    }
  }

  /** Claims items from `due` until enough have been claimed. */
  async #takeSome(
    due: readonly Free[],
    count: number,
    items: QueueItem[],
    signal: AbortSignal,
  ): Promise<void> {
    const { runtime } = this.#renewing.context;
    let open = due;
    while (open.length > 0 && items.length < count) {
      const wanted = open.slice(0, count - items.length);
      const takes = await Promise.allSettled(wanted.map((item) => this.#take(item, signal)));
      let conflicts = 0;
      for (const take of takes) {
        if (take.status === "fulfilled" && take.value !== undefined) items.push(take.value);
        else conflicts += 1;
      }
      const failed = takes.find((take) => take.status === "rejected");
      if (failed !== undefined) throw failed.reason;
      open = open.slice(wanted.length);
      // Other consumers were faster, so continue at a random offset to avoid further conflicts.
      const skipped = Math.floor(runtime.random() * Math.min(2 * conflicts + 1, open.length));
      if (conflicts > 0) open = [...open.slice(skipped), ...open.slice(0, skipped)];
    }
  }

  /** Claims one item. Returns undefined if it is gone or another client has claimed it. */
  async #take({ name, stat }: Free, signal: AbortSignal): Promise<QueueItem | undefined> {
    const { context } = this.#renewing;
    const { client } = context;
    const path = `${this.#folder}/${name}`;
    const mark = Buffer.from(context.runtime.randomBytes(markBytes)).toString("hex");
    // The read and the claim are sent together, which saves a round trip.
    const reading = client.get(path, { consistency: "strict", signal });
    reading.catch(() => undefined); // The data is used only if the claim succeeds.
    // In a queue that was deleted and made again, another item may have the name.
    const made = await this.#claim(client, { kind: "check", path, created: stat }, mark, signal);
    if (made === undefined) return undefined;
    const claim = new HeldNode(context, made);
    try {
      const read = await reading;
      if (isCreation(read.stat, stat)) return new QueueItem(this.#renewing, read, claim);
      void claim.remove();
      return undefined;
    } catch (error) {
      void claim.remove();
      if (hasCode(error, "NO_NODE")) return undefined;
      throw error;
    }
  }

  /** Creates exactly one claim, even if the response is lost. */
  async #claim(
    client: RecipeClient,
    item: MultiOperation,
    mark: string,
    signal: AbortSignal,
  ): Promise<MadeNode | undefined> {
    const path = `${item.path}/claim`;
    const claiming: MultiOperation = { kind: "create", path, data: mark, ephemeral: true };
    const backoff = new Backoff(this.#renewing.context.runtime);
    let isUnknown = false;
    for (;;) {
      try {
        signal.throwIfAborted();
        const found = isUnknown ? await this.#find(client, path, mark, signal) : undefined;
        return found ?? lastMadeBy(await client.multi([item, claiming], { signal }));
      } catch (error) {
        if (hasCode(error, "UNKNOWN")) isUnknown = true;
        if (signal.aborted && isUnknown) void this.#sweep(client, path, mark);
        signal.throwIfAborted();
        if (hasCode(error, "NODE_EXISTS", "NO_NODE")) return undefined;
        if (!this.#renewing.isPassing(error)) throw error;
        await backoff.wait(error, signal).catch(() => undefined);
      }
    }
  }

  /** Finds this client's own claim. The read is ordered after the create. */
  async #find(
    client: RecipeClient,
    path: string,
    mark: string,
    signal?: AbortSignal,
  ): Promise<MadeNode | undefined> {
    try {
      const { text, stat, receipt } = await client.get(path, { consistency: "strict", signal });
      return text === mark ? { path, stat, receipt } : undefined;
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return undefined;
      throw error;
    }
  }

  /**
   * Deletes any claim that was created for a caller that has since canceled, because it would block
   * the item.
   */
  async #sweep(client: RecipeClient, path: string, mark: string): Promise<void> {
    try {
      const found = await this.#find(client, path, mark);
      if (found === undefined) return;
      await new HeldNode(this.#renewing.context, found).remove();
    } catch {
      // If the delete fails, the claim disappears when the session ends.
    }
  }
}
