import { defaultConsistency, ownerOf, type Step } from "@meridian/routing";
import { MeridianError, unreachableCodes } from "@meridian/wire";
import { mayHold, type ZonePolicy } from "@meridian/zones";
import { Marks, type PendingWrites } from "../causality/marks.ts";
import { coverPending, type PendingInquiry } from "../causality/pending-writes.ts";
import { receiptsDraft, syncDraft } from "../operations/draft.ts";
import type { Answer } from "../operations/result.ts";
import { pause } from "../runtime.ts";
import { outdatedTable } from "./missed-move.ts";
import type { ReadRunner } from "./read-runner.ts";
import { reasonOf } from "./route-errors.ts";
import type { Reading, RouterContext } from "./router-context.ts";

/** Runs the reads for which the marks of a causal token rule out the usual destinations. */
export class MarkedReads {
  /** This client's provisional writes. Its other reads stay in order with them by themselves. */
  readonly own: Marks = new Marks();
  readonly #context: RouterContext;
  readonly #runner: ReadRunner;

  constructor(context: RouterContext, runner: ReadRunner) {
    this.#context = context;
    this.#runner = runner;
  }

  /** Whether a mirror of a zone could answer with less than the marks demand. */
  concerns(policy: ZonePolicy, consistency?: Reading["consistency"]): boolean {
    const isOutdated = !this.#context.marks.isEmpty && this.#isOutdated(policy);
    return isOutdated || (policy.isProvisional && this.#pendingIn(policy, consistency).length > 0);
  }

  /** Serves a read that `concerns` the marks. `usual` runs it once they allow that. */
  async read(
    policy: ZonePolicy,
    reading: Reading,
    deadlineAtMs: number,
    usual: () => Promise<Answer>,
  ): Promise<Answer> {
    const level = reading.consistency ?? defaultConsistency(policy);
    const { region } = this.#context.directory();
    const isNear = (level === "regional" || level === "eventual") && mayHold(policy, region);
    const inquiry = this.#inquiry(policy, reading, deadlineAtMs, isNear ? region : undefined);
    const halfTimeMs = (inquiry.nowMs() + deadlineAtMs) / 2;
    const only = await coverPending(this.#pendingIn(policy, level), inquiry);
    const isLate = inquiry.nowMs() > halfTimeMs;
    if (this.#isOutdated(policy) && (only !== undefined || level !== "strict"))
      return await this.#readAtOwner(reading, deadlineAtMs, only !== undefined);
    if (only === undefined) return await (isLate ? usual().catch(blameWait) : usual());
    return await this.#ask(only, "regional", policy, reading, deadlineAtMs);
  }

  /**
   * Puts this client's settled writes for a home into its position there, so that the
   * receivers of its token need not ask its region. After a failure they do ask.
   */
  async coverOwn(home: string, path: string): Promise<void> {
    const { runtime, strictDeadlineMs } = this.#context;
    const policy = this.#context.directory().zones.policyOf(path);
    const pending = this.own.pendingAt(home);
    const deadlineAtMs = runtime.nowMs() + strictDeadlineMs;
    const inquiry = this.#inquiry(policy, { path }, deadlineAtMs, undefined);
    await Promise.allSettled(pending.map((writes) => inquiry.cover(writes, deadlineAtMs)));
  }

  #isOutdated(policy: ZonePolicy): boolean {
    return this.#context.marks.outdates(policy, this.#context.directory().zonesVersion);
  }

  /** A removed region's pending writes are lost with it. */
  #pendingIn(policy: ZonePolicy, consistency: Reading["consistency"]): readonly PendingWrites[] {
    if (!policy.isProvisional) return [];
    const directory = this.#context.directory();
    const home = ownerOf(policy, directory);
    const own = consistency === "quorum" ? this.own.pendingAt(home) : [];
    const all = [...this.#context.marks.pendingAt(home), ...own];
    return all.filter(({ region }) => directory.has(region));
  }

  /** Asks the owner, which names its successor if it has one. It lacks any pending write. */
  async #readAtOwner(reading: Reading, deadlineAtMs: number, isPending: boolean): Promise<Answer> {
    void this.#context.refreshTopology();
    if (isPending) throw outdatedTable(reading.path);
    const plan = (now: ZonePolicy): readonly Step[] => {
      const cluster = ownerOf(now, this.#context.directory());
      return [{ destination: { kind: "cluster", cluster }, consistency: "strict" }];
    };
    try {
      return await this.#runner.readUntil(plan, reading, deadlineAtMs);
    } catch (error) {
      const isOutage = error instanceof MeridianError && unreachableCodes.includes(error.code);
      throw isOutage ? outdatedTable(reading.path, error) : error;
    }
  }

  #inquiry(
    policy: ZonePolicy,
    { path, signal }: Pick<Reading, "path" | "signal">,
    deadlineAtMs: number,
    servingRegion: string | undefined,
  ): PendingInquiry {
    const { runtime, pipelines, marks } = this.#context;
    const asked = { path, signal, consistency: undefined, maxStalenessMs: undefined };
    return {
      servingRegion,
      isCutOff: pipelines.isCutOff(),
      deadlineAtMs,
      nowMs: () => runtime.nowMs(),
      pause: (ms) => pause(runtime, ms, signal),
      receipts: async (region, wanted, untilMs) => {
        const reading = { ...asked, isOfOwner: true, draft: () => receiptsDraft(wanted) };
        return (await this.#ask(region, "regional", policy, reading, untilMs)).response.receipts;
      },
      cover: async (writes, untilMs) => {
        const reading = { ...asked, draft: () => syncDraft(path) };
        await this.#ask(writes.home, "strict", policy, reading, untilMs);
        for (const each of [marks, this.own]) each.noteCovered(writes);
      },
    };
  }

  async #ask(
    cluster: string,
    consistency: Step["consistency"],
    policy: ZonePolicy,
    reading: Reading,
    untilMs: number,
  ): Promise<Answer> {
    const steps: readonly Step[] = [{ destination: { kind: "cluster", cluster }, consistency }];
    const outcome = await this.#runner.readAlong(steps, policy, reading, untilMs);
    if (outcome instanceof MeridianError) throw reasonOf(outcome, reading.signal);
    return outcome;
  }
}

/** Rethrows the error of a read whose wait for provisional writes has left it too little time. */
function blameWait(cause: unknown): never {
  if (!(cause instanceof MeridianError) || !unreachableCodes.includes(cause.code)) throw cause;
  const message = "the causal token covers a provisional write that settled too late for this read";
  throw new MeridianError("STALE", `${message}: try again`, { cause });
}
