import { randomBytes } from "node:crypto";

import type { ConsistencyScore, FleetStatus } from "@meridian/admin";
import type { LoadRunResult } from "@meridian/bench";
import type { Meridian, TopologySnapshot } from "@meridian/client";

import { mixOf } from "../bench/run.ts";
import { commandCredentials } from "../connection/certificates.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, hasCode } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { knownNodes } from "../fleet/fleet.ts";
import { clientIn, type RunningChecks, startChecks } from "../observe/checks.ts";
import { note } from "../output/print.ts";
import { PathWriter } from "./path-writer.ts";
import type { Scenario } from "./scenario.ts";
import type { JudgedWrites } from "./verdict.ts";
import type { WriteLedger } from "./write-ledger.ts";

/** The results that clients observed during a game day. */
export interface LoadResult {
  readonly writes: readonly JudgedWrites[];
  readonly score: ConsistencyScore;
  /** Result of the background load, if the scenario has one. */
  readonly load: LoadRunResult | undefined;
}

/** Ephemeral lock node that prevents concurrent game days. */
const token = "/meridian/gameday";
const secondsMax = 86_400;

/** The writers and consistency checkers that run alongside a game day's steps. */
export class GamedayLoad {
  readonly #topology: TopologySnapshot;
  readonly #holder: Meridian;
  readonly #clients: readonly Meridian[];
  readonly #writers: readonly PathWriter[];
  readonly #checks: RunningChecks;
  readonly #loadEnd = new AbortController();
  readonly #load: Promise<LoadRunResult | undefined>;

  private constructor(
    choice: PlatformChoice,
    { load }: Scenario,
    topology: TopologySnapshot,
    parts: {
      readonly holder: Meridian;
      readonly clients: readonly Meridian[];
      readonly writers: readonly PathWriter[];
      readonly checks: RunningChecks;
    },
  ) {
    this.#topology = topology;
    this.#holder = parts.holder;
    this.#clients = parts.clients;
    this.#writers = parts.writers;
    this.#checks = parts.checks;
    this.#load = load === undefined ? Promise.resolve(undefined) : this.#besides(choice, load);
  }

  /**
   * Connects a client in each writer region and starts the load.
   * @throws {CommandError} conflict, when another game day runs.
   */
  static async start(choice: PlatformChoice, scenario: Scenario): Promise<GamedayLoad> {
    const topology = await knownNodes(choice);
    // On a single-region platform, several variables expand to the same region.
    const regions = [...new Set(scenario.writers)];
    const clients = await Promise.all(regions.map((region) => clientIn(region, topology)));
    // Use a separate client: a session with an ephemeral node is not replaced after a long
    // partition, which would stall a writer.
    const holder = await clientIn(regions.at(-1) ?? "", topology);
    const id = randomBytes(4).toString("hex");
    try {
      await holder.create(token, "", { ephemeral: true }).catch(refuseSecond);
      const starts = clients.flatMap((client) =>
        scenario.paths.map((path) => {
          return PathWriter.start(client, path.replaceAll("{region}", client.region), id);
        }),
      );
      const [writers, checks] = await Promise.all([Promise.all(starts), startChecks(choice)]);
      return new GamedayLoad(choice, scenario, topology, { holder, clients, writers, checks });
    } catch (error) {
      await Promise.all([holder, ...clients].map((client) => client.close()));
      throw error;
    }
  }

  get ledgers(): readonly WriteLedger[] {
    return this.#writers.map(({ ledger }) => ledger);
  }

  /** Passes a fleet status to the checker, which compares the replicas. */
  noteFleet(fleet: FleetStatus): void {
    this.#checks.noteFleet(fleet);
  }

  /** Stops the load and checks the stored data against the acknowledged writes. */
  async finish(): Promise<LoadResult> {
    this.#loadEnd.abort();
    await Promise.all(this.#writers.map((writer) => writer.stop()));
    const readers = await Promise.all(this.#clients.map((client) => this.#reader(client.region)));
    const writes = await Promise.all(
      this.#writers.map((writer) => {
        return writer.judge(readers.find((reader) => reader?.region === writer.region));
      }),
    );
    const { score } = this.#checks;
    const load = await this.#load;
    await this.#holder.delete(token).catch(() => {});
    const closing = [this.#holder, ...this.#clients, ...readers].map((client) => client?.close());
    await Promise.all([this.#checks.close(), ...closing]);
    return { writes, score, load };
  }

  /** Connects a fresh client to read the writes back, or returns undefined if that fails. */
  async #reader(region: string): Promise<Meridian | undefined> {
    return await clientIn(region, this.#topology).catch(() => undefined);
  }

  async #besides(
    choice: PlatformChoice,
    { mix, rate }: NonNullable<Scenario["load"]>,
  ): Promise<LoadRunResult | undefined> {
    const { endpoints, region } = findPlatform(choice);
    const { runLoad } = await import("@meridian/bench");
    const running = runLoad({
      endpoints,
      region: region === "" ? undefined : region,
      credentials: commandCredentials(),
      mix: mixOf(mix),
      ratePerSecond: rate,
      outstanding: 10_000,
      connections: 1,
      warmUpSeconds: 0,
      seconds: secondsMax,
      valueBytes: 256,
      keys: 1_000,
      keep: false,
      signal: this.#loadEnd.signal,
      onSecond: () => {},
    });
    return await running.catch((error: unknown) => {
      note(`the load ended: ${failureOf(error).message}`);
      return undefined;
    });
  }
}

function refuseSecond(error: unknown): never {
  if (!hasCode(error, "NODE_EXISTS")) throw error;
  const message = `another game day runs: ${token} exists`;
  throw new CommandError(exitCodes.conflict, "IN_USE", message, { cause: error });
}
