import { Delays } from "@meridian/transport";
import { type IListReceipts, type IReceiptList, MeridianError } from "@meridian/wire";
import type { ClientContext } from "../client-context.ts";
import type { OperationOptions } from "../routing/router.ts";
import { askRegions, type Gathered, gathered, type GatherOptions } from "../routing/ask-regions.ts";
import { sharedDeadline } from "../routing/shared-deadline.ts";
import { pause } from "../runtime.ts";
import { receiptsDraft } from "./draft.ts";
import { regionOfReceipt, type SettledState } from "./receipt.ts";

/** A write that a region accepted while it was cut off from the owner of the path. */
export interface WriteReceipt {
  readonly id: string;
  /** Path of the write or, for a multi, of its first part. */
  readonly path: string;
  readonly kind: "create" | "set" | "delete" | "multi";
  /**
   * The final outcome of the write, or "PENDING" until it is settled. It is "UNKNOWN" if the write
   * had also been sent to its home, which cannot tell any more whether it applied it.
   */
  readonly state: SettledState | "PENDING" | "UNKNOWN";
  /** Why the write was not committed as requested, or "" if it was. */
  readonly detail: string;
  /** When the write was accepted, in milliseconds since 1970. */
  readonly timeMs: number;
}

/** Options that select the provisional writes to list. */
export interface ReceiptsOptions extends GatherOptions {
  /** Lists only the write with this id, as given in `Receipt.id`. */
  readonly id?: string | undefined;
  /** Maximum number of writes to list. The newest are kept. By default, there is no limit. */
  readonly limit?: number | undefined;
  /** Region that accepted the writes. Defaults to all reachable regions. */
  readonly region?: string | undefined;
}

const pageMax = 1_000;
const polls = { minMs: 200, maxMs: 2_000, growth: 2 };

/** Lists provisional writes, newest first. Rejects if the caller's region does not respond. */
export function listReceipts(
  context: ClientContext,
  options: ReceiptsOptions,
): Promise<Gathered<WriteReceipt>> {
  return gathered(options, (noting) => listAll(context, noting));
}

async function listAll(context: ClientContext, options: ReceiptsOptions): Promise<WriteReceipt[]> {
  const { id = "", limit = Infinity } = options;
  const named = regionOfReceipt(String(id));
  const region = options.region ?? (context.router.regions.includes(named) ? named : undefined);
  const found = await askRegions(context.router, { ...options, region }, (each, some) => {
    return listOf(context, each, some);
  });
  return found
    .flat()
    .toSorted((a, b) => b.timeMs - a.timeMs)
    .slice(0, limit);
}

async function listOf(
  context: ClientContext,
  region: string,
  options: ReceiptsOptions,
): Promise<readonly WriteReceipt[]> {
  const { id = "", limit = Infinity } = options;
  const next = sharedDeadline(context.runtime, options);
  const found: WriteReceipt[] = [];
  for (let after = ""; ;) {
    const wanted = Math.min(limit - found.length, pageMax);
    const page = await ask(context, region, { id, limit: wanted, after }, next());
    found.push(...(page.receipts as readonly WriteReceipt[]));
    for (const cause of page.omitted) options.onOmitted?.(region, cause);
    after = found.at(-1)?.id ?? "";
    if (!page.more || after === "" || found.length >= limit) return found;
  }
}

/**
 * Waits until a provisional write is settled.
 * @throws {MeridianError} UNKNOWN as in `WriteReceipt.state`, or if its region no longer has a
 * record of the write; REGION_UNAVAILABLE if that region was removed; otherwise the query's error.
 */
export async function settledState(context: ClientContext, id: string): Promise<SettledState> {
  const region = regionOfReceipt(id);
  const delays = new Delays(polls);
  for (;;) {
    try {
      const [receipt] = await listReceipts(context, { id, region });
      if (receipt === undefined) {
        throw new MeridianError(
          "UNKNOWN",
          `${region} no longer knows the outcome of the write ${id}`,
        );
      }
      if (receipt.state === "UNKNOWN") {
        throw new MeridianError("UNKNOWN", `provisional write ${id}: ${receipt.detail}`);
      }
      if (receipt.state !== "PENDING") return receipt.state;
    } catch (error) {
      const isRemoved = !context.router.regions.includes(region);
      const isPassing =
        error instanceof MeridianError && (error.retryable || error.code === "DEADLINE");
      if (!isPassing || isRemoved) throw error;
    }
    await pause(context.runtime, delays.nextMs());
  }
}

async function ask(
  { router }: ClientContext,
  region: string,
  asked: IListReceipts,
  { deadlineMs, signal }: OperationOptions,
): Promise<IReceiptList> {
  const { response } = await router.askCluster(region, {
    path: "/",
    consistency: "regional",
    maxStalenessMs: undefined,
    deadlineMs,
    signal,
    draft: () => receiptsDraft(asked),
  });
  return response.receipts ?? { receipts: [], more: false, omitted: [] };
}
