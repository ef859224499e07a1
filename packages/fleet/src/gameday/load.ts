import { randomBytes } from "node:crypto";

import type { ConsistencyScore, FleetStatus } from "@meridian/admin";
import { type LoadRunResult, parseMix, runLoad } from "@meridian/bench";
import type { Meridian, TopologySnapshot } from "@meridian/client";
import { diagnose, hasCode } from "@meridian/input";

import type { FleetAccess } from "../access.ts";
import { FleetError } from "../fleet-error.ts";
import { clientIn, type RunningChecks, startChecks } from "../checks.ts";
import { PathWriter } from "./path-writer.ts";
import type { Scenario } from "./scenario.ts";
import type { JudgedWrites } from "./verdict.ts";
import type { WriteLedger } from "./write-ledger.ts";

/** Options for the background load. */
export interface LoadOptions {
  /** The nodes that receive the load. */
  readonly loadTarget: {
    readonly endpoints: readonly string[];
    readonly region: string | undefined;
  };
  /** Called if the load fails. The game day continues without it. */
  onLoadEnded(reason: string): void;
}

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
  readonly #access: FleetAccess;
  readonly #topology: TopologySnapshot;
  readonly #holder: Meridian;
  readonly #clients: readonly Meridian[];
  readonly #writers: readonly PathWriter[];
  readonly #checks: RunningChecks;
  readonly #loadEnd = new AbortController();
  readonly #load: Promise<LoadRunResult | undefined>;

  private constructor(
    access: FleetAccess,
    { load }: Scenario,
    options: LoadOptions,
    topology: TopologySnapshot,
    parts: {
      readonly holder: Meridian;
      readonly clients: readonly Meridian[];
      readonly writers: readonly PathWriter[];
      readonly checks: RunningChecks;
    },
  ) {
    this.#access = access;
    this.#topology = topology;
    this.#holder = parts.holder;
    this.#clients = parts.clients;
    this.#writers = parts.writers;
    this.#checks = parts.checks;
    this.#load = load === undefined ? Promise.resolve(undefined) : this.#besides(options, load);
  }

  /**
   * Connects a client in each writer region and starts the load.
   * @throws {FleetError} IN_USE if another game day is running.
   */
  static async start(
    access: FleetAccess,
    scenario: Scenario,
    options: LoadOptions,
  ): Promise<GamedayLoad> {
    const topology = await access.knownNodes();
    // On a single-region platform, several variables expand to the same region.
    const regions = [...new Set(scenario.writers)];
    const clients = await Promise.all(regions.map((region) => clientIn(access, region, topology)));
    // Use a separate client: a session with an ephemeral node is not replaced after a long
    // partition, which would stall a writer.
    const holder = await clientIn(access, regions.at(-1) ?? "", topology);
    const id = randomBytes(4).toString("hex");
    try {
      await holder.create(token, "", { ephemeral: true }).catch(refuseSecond);
      const fleet = await access.look();
      const starts = clients.flatMap((client) =>
        scenario.paths.map((path) => {
          return PathWriter.start(client, path.replaceAll("{region}", client.region), id);
        }),
      );
      const [writers, checks] = await Promise.all([Promise.all(starts), startChecks(access)]);
      checks.noteFleet(fleet);
      return new GamedayLoad(access, scenario, options, topology, {
        holder,
        clients,
        writers,
        checks,
      });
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
    return await clientIn(this.#access, region, this.#topology).catch(() => undefined);
  }

  async #besides(
    options: LoadOptions,
    { mix, rate }: NonNullable<Scenario["load"]>,
  ): Promise<LoadRunResult | undefined> {
    const running = runLoad({
      ...options.loadTarget,
      credentials: this.#access.credentials,
      mix: parseMix(mix),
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
      options.onLoadEnded(diagnose(error).message);
      return undefined;
    });
  }
}

function refuseSecond(error: unknown): never {
  if (!hasCode(error, "NODE_EXISTS")) throw error;
  const message = `another game day is running: ${token} exists`;
  throw new FleetError("IN_USE", message, { cause: error });
}
