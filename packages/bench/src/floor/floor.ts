import { join } from "node:path";

import { NodeLoader } from "../node-loader.ts";
import { PeerServer, started } from "../peers/peer-server.ts";
import { programPath } from "../programs.ts";
import { type Place, type Starter, type System, Unmeasured, votersAt } from "../system.ts";
import { until } from "../waiting.ts";
import type { LoadEvents, LoadResult, Workload } from "../workload.ts";
import type { FloorPlan } from "./loader.ts";
import { recordBytes } from "./quorum-log.ts";

const readyMs = 30_000;

/**
 * Starts the floor: a bare Node program that shows what HTTP/2 and a quorum of `fdatasync` cost. It
 * has no keys, sessions, checks or elections.
 */
export const floorStarter: Starter = {
  name: "floor",
  find() {
    const notes = ["load by one HTTP/2 stream for each client"];
    return Promise.resolve({ installed: true, version: "built in", notes });
  },
  async start(place) {
    const system = new FloorSystem(place);
    return await started("the floor", system, async () => {
      // The leader connects to its followers only once, so it starts last.
      for (const server of system.servers.toReversed()) {
        server.start();
        await system.untilWritable(place.signal);
      }
    });
  },
};

class FloorSystem implements System {
  readonly name = "floor";
  /** The first server leads. */
  readonly servers: readonly PeerServer[];
  readonly #loader: NodeLoader;

  constructor(place: Place) {
    const { directory, basePort, solo } = place;
    const ports = Array.from({ length: votersAt(place) }, (_, index) => String(basePort + index));
    this.#loader = new NodeLoader(programPath("floorLoader"), solo?.loaderCores);
    this.servers = ports.map((port, index) => {
      const name = `floor-${index + 1}`;
      const followers = index === 0 ? ports.slice(1) : [];
      return new PeerServer({
        name,
        address: `127.0.0.1:${port}`,
        data: directory,
        log: join(directory, `${name}.log`),
        command: process.execPath,
        args: [programPath("floorServer"), join(directory, name), port, ...followers],
        cores: solo?.serverCores,
      });
    });
  }

  leader(): Promise<PeerServer | undefined> {
    return Promise.resolve(this.servers[0]);
  }

  async untilWritable(signal: AbortSignal): Promise<void> {
    const running = this.servers.filter(({ pid }) => pid !== undefined);
    await until({ what: "the floor listens", deadlineMs: readyMs, signal }, () =>
      running.every(({ lastWords }) => /^listening$/m.test(lastWords)) ? true : undefined,
    );
  }

  async run(workload: Workload, events: LoadEvents): Promise<LoadResult> {
    if (workload.kind !== "write" || workload.valueBytes !== recordBytes) {
      throw new Unmeasured(`the floor takes only writes of ${recordBytes} bytes`);
    }
    const plan: FloorPlan = { address: this.servers[0]?.address ?? "", workload };
    return await this.#loader.run(plan, events);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loader[Symbol.asyncDispose]();
    await Promise.all(this.servers.map((server) => server.kill()));
  }
}
