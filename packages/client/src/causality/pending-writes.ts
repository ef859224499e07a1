/**
 * Makes a read heed the provisional writes in its causal token. The SDK and the servers' router
 * share this rule.
 *
 * Suppose sa-east is cut off and takes a write, whose token reaches us-east. No position tells the
 * mirror there to wait. So the reader asks sa-east until the write has settled, and then takes the
 * present position of the write's home, for which any mirror can wait.
 */
import { Delays } from "@meridian/transport";
import { type IListReceipts, type IReceiptList, MeridianError } from "@meridian/wire";
import { passedOn } from "../routing/route-errors.ts";
import type { PendingWrites } from "./marks.ts";

/** The means of one read. Those that ask a cluster reject with a `MeridianError`. */
export interface PendingInquiry {
  /** The caller's region, if that may serve the read. It shows its own pending writes. */
  readonly servingRegion: string | undefined;
  /** Whether the caller's region is known to be cut off from the home. */
  readonly isCutOff: boolean;
  readonly deadlineAtMs: number;
  nowMs(): number;
  pause(ms: number): Promise<void>;
  receipts(
    region: string,
    asked: IListReceipts,
    untilMs: number,
  ): Promise<IReceiptList | undefined>;
  /** Advances the token to the home's present position, and marks the writes as covered. */
  cover(writes: PendingWrites, untilMs: number): Promise<void>;
}

const polls = { minMs: 100, maxMs: 1_000, growth: 2 };

/**
 * Waits until the token's position at the home covers the writes. Returns a region if that must
 * serve the read instead, because some of them are its own.
 * @throws {MeridianError} STALE if another region's writes are not known to have settled in time.
 */
export async function coverPending(
  all: readonly PendingWrites[],
  inquiry: PendingInquiry,
): Promise<string | undefined> {
  const { servingRegion, isCutOff, deadlineAtMs } = inquiry;
  const others = all.filter(({ region }) => region !== servingRegion);
  const lacks = await Promise.all(others.map((writes) => awaitCover(writes, inquiry)));
  const lack = lacks.find((it) => it !== undefined);
  if (lack !== undefined) throw lack;
  const own = all.find(({ region }) => region === servingRegion);
  if (own === undefined) return undefined;
  // The other half of the time is for the region's answer.
  const untilMs = (inquiry.nowMs() + deadlineAtMs) / 2;
  return isCutOff || (await tryCover(own, inquiry, untilMs)) ? own.region : undefined;
}

async function awaitCover(
  writes: PendingWrites,
  inquiry: PendingInquiry,
): Promise<MeridianError | undefined> {
  const delays = new Delays(polls);
  for (;;) {
    const lack = await tryCover(writes, inquiry, inquiry.deadlineAtMs);
    const waitMs = delays.nextMs();
    if (lack === undefined || inquiry.nowMs() + waitMs >= inquiry.deadlineAtMs) return lack;
    await inquiry.pause(waitMs);
  }
}

/** Returns why the writes are not covered yet, if they are not. */
async function tryCover(
  writes: PendingWrites,
  inquiry: PendingInquiry,
  untilMs: number,
): Promise<MeridianError | undefined> {
  const { region, home, index } = writes;
  const lack = (why: string, cause?: MeridianError): MeridianError => {
    const message = `the causal token covers a provisional write in ${region}, ${why}`;
    return new MeridianError("STALE", message, { hint: home, cause });
  };
  try {
    // A region settles its writes in order, and forgets no pending one.
    const latest = { id: "", limit: 1, after: `${region}-${index + 1}` };
    const list = await inquiry.receipts(region, latest, untilMs);
    if (list?.receipts[0]?.state === "PENDING") return lack("which is still pending");
    await inquiry.cover(writes, untilMs);
    return undefined;
  } catch (error) {
    if (!(error instanceof MeridianError) || !passedOn.has(error.code)) throw error;
    return lack(`which ${home} is not known to have: ${error.description}`, error);
  }
}
