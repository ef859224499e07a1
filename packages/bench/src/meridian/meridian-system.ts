import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { connect } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import { NodeLoader } from "../node-loader.ts";
import { leaderFirst } from "../peers/leader-first.ts";
import { programPath } from "../programs.ts";
import { type Place, type ServerProcess, type System, votersAt } from "../system.ts";
import type { LoadEvents, LoadResult, Workload } from "../workload.ts";
import { issueCertificates, loaderTls } from "./certificates.ts";
import type { MeridianPlan } from "./plan.ts";
import { type Home, type Member, MeridianServer, region } from "./server.ts";

const untilWritableMs = 30_000;
const statusMs = 2_000;
const prefix = `/regions/${region}/bench`;

/** Non-default settings of a cluster. */
interface ClusterOptions {
  /** Returns the front door settings of the server at an index. Default: no doors. */
  readonly doorsOf?: ((index: number) => object) | undefined;
  /** Whether servers and loaders use mutual TLS. Default: plain text. */
  readonly isEncrypted?: boolean;
}

/** Starts a regional cluster, and resolves when it accepts writes. */
export async function startMeridian(
  program: string,
  place: Place,
  { doorsOf, isEncrypted = false }: ClusterOptions = {},
): Promise<System> {
  const { directory, basePort, solo } = place;
  const members = Array.from({ length: votersAt(place) }, (_, index) => {
    return { name: `${region}-${index + 1}`, address: `127.0.0.1:${basePort + index}` };
  });
  const certificates = isEncrypted ? join(directory, "certificates") : undefined;
  if (certificates !== undefined) {
    const nodes = members.map(({ name }) => name);
    await issueCertificates(program, certificates, { nodes, region });
  }
  const system = new MeridianSystem(program, { directory, certificates, doorsOf, solo }, members);
  try {
    for (const server of system.servers) server.start();
    await system.untilWritable(place.signal);
    return system;
  } catch (error) {
    await system[Symbol.asyncDispose]();
    throw error;
  }
}

class MeridianSystem implements System {
  readonly name = "meridian";
  readonly servers: readonly ServerProcess[];
  readonly #certificates: string | undefined;
  readonly #loader: NodeLoader;

  constructor(
    program: string,
    home: Omit<Home, "doors"> & ClusterOptions,
    members: readonly Member[],
  ) {
    this.#certificates = home.certificates;
    this.#loader = new NodeLoader(programPath("meridianLoader"), home.solo?.loaderCores);
    this.servers = members.map((own, index) => {
      const doors = home.doorsOf?.(index);
      return new MeridianServer(program, { ...home, doors }, own, members);
    });
  }

  async leader(): Promise<ServerProcess | undefined> {
    const statuses = await this.#statuses();
    return this.servers.find((_, index) => statuses[index]?.state === "leader");
  }

  async term(): Promise<number | undefined> {
    const terms = (await this.#statuses()).flatMap((status) => status?.term ?? []);
    return terms.length === 0 ? undefined : Math.max(...terms);
  }

  async untilWritable(signal: AbortSignal): Promise<void> {
    const endpoints = this.servers.map(({ address }) => address);
    await using client = await connect({
      endpoints,
      region,
      tls: loaderTls(this.#certificates),
      signal,
      connectDeadlineMs: untilWritableMs,
      deadlineMs: untilWritableMs,
    });
    // Right after an election, the zone table may not be loaded yet, so the path has no owner.
    const untilMs = performance.now() + untilWritableMs;
    for (;;) {
      try {
        await client.set(`/regions/${region}`, "", { signal });
        return;
      } catch (error) {
        signal.throwIfAborted();
        if (performance.now() > untilMs) throw error;
        await sleep(50, undefined, { signal });
      }
    }
  }

  async run(workload: Workload, events: LoadEvents): Promise<LoadResult> {
    const endpoints = await leaderFirst(this);
    const certificates = this.#certificates;
    const plan: MeridianPlan = { endpoints, region, prefix, workload, certificates };
    return await this.#loader.run(plan, events);
  }

  #statuses(): Promise<readonly (IStatusResponse | undefined)[]> {
    return Promise.all(this.servers.map(({ address }) => this.#statusAt(address)));
  }

  async #statusAt(address: string): Promise<IStatusResponse | undefined> {
    const tls = loaderTls(this.#certificates);
    const channel = openChannel(address, { connectMs: statusMs, tls });
    try {
      return await channel.status({ deadlineMs: statusMs });
    } catch {
      return undefined;
    } finally {
      channel.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loader[Symbol.asyncDispose]();
    await Promise.all(this.servers.map((server) => server.kill()));
  }
}
