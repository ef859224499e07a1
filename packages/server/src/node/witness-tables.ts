import { addressFor, inStep, type KnownRules, systemClock } from "@meridian/serving";
import { accessPath, AccessRules, parseAccess, revocationsPath, tokensPath } from "@meridian/tree";
import type { IChange } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { readTable } from "../data/table-read.ts";
import type { TierContext } from "./tier.ts";

/** Interval at which a witness polls the tables. */
const askMs = 1_000;

type Context = Pick<TierContext, "revoked" | "channels" | "log" | "tokens">;

/**
 * Provides the deny list, the access rules and the issued tokens on a witness, which does not apply
 * entries. The witness reads them from every configured global voter, so an unresponsive or lagging
 * voter causes no delay.
 */
export class WitnessTables {
  readonly #context: Context;
  /** Voters with a read in progress. */
  readonly #asked = new Set<string>();
  /** Voters whose last read failed. */
  readonly #silent = new Set<string>();
  /** The rules reported by each responding voter; undefined if the voter has none. */
  readonly #answers = new Map<string, IChange | undefined>();
  #rules: IChange | "unknown" | undefined = "unknown";
  #tokens: IChange | undefined;
  #isStopped = false;
  readonly #stopAsking: () => void;

  constructor({ cluster, region }: NodeConfig, context: Context) {
    this.#context = context;
    const voters = cluster.filter(({ role }) => role === "global-voter");
    const askAll = (): void => {
      for (const voter of voters) void this.#ask(addressFor(voter, region));
    };
    this.#stopAsking = inStep(systemClock, askMs, askAll);
    askAll();
  }

  /** Returns the newest rules among the voters' latest responses. */
  readonly rules = (): KnownRules => {
    if (typeof this.#rules !== "object") return this.#rules;
    const table = parseAccess(Buffer.from(this.#rules.data).toString());
    return new AccessRules(typeof table === "string" ? undefined : table);
  };

  /** Returns the newest table of issued tokens that a voter has reported. */
  readonly tokens = (): Uint8Array | undefined => this.#tokens?.data;

  stop(): void {
    this.#isStopped = true;
    this.#stopAsking();
  }

  async #ask(address: string): Promise<void> {
    if (this.#asked.has(address)) return;
    this.#asked.add(address);
    const { channels, revoked, log, tokens } = this.#context;
    try {
      const channel = channels.to(address);
      const [list, rules, issued] = await Promise.all([
        readTable(channel, revocationsPath),
        readTable(channel, accessPath),
        tokens?.issuingKey && readTable(channel, tokensPath),
      ]);
      if (this.#isStopped) return;
      if (list?.stat !== undefined) revoked?.take(list.data, list.stat);
      if (isNewer(issued, this.#tokens)) this.#tokens = issued;
      this.#answers.set(address, rules);
      this.#silent.delete(address);
      const known = [...this.#answers.values()].filter((each) => each !== undefined);
      [this.#rules] = known.toSorted((a, b) => (b.stat?.mzxid ?? 0) - (a.stat?.mzxid ?? 0));
    } catch (error) {
      this.#answers.delete(address);
      if (this.#isStopped || this.#silent.has(address)) return;
      this.#silent.add(address);
      log.info(
        { address, error: String(error) },
        "failed to fetch the revocation list from a voter",
      );
    } finally {
      this.#asked.delete(address);
    }
  }
}

/** Either number alone may decrease, as `RevokedCertificates.take` explains. */
function isNewer(found: IChange | undefined, known: IChange | undefined): boolean {
  if (found?.stat === undefined || known?.stat === undefined) return found !== undefined;
  return found.stat.mzxid > known.stat.mzxid || found.stat.mtimeMs > known.stat.mtimeMs;
}
