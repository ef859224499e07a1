import { createServer } from "node:net";

import { portHolders, type PortHolder } from "@meridian/input";

/** A range of consecutive ports that another process already holds. */
export interface TakenPorts {
  readonly from: number;
  /** Last port of the range, inclusive. */
  readonly to: number;
  readonly holder: PortHolder | undefined;
}

const portMax = 65_535;

/** Allocates a host's free ports in ascending order, and records the ports that were in use. */
export class PortBlock {
  readonly #host: string;
  readonly #taken: number[] = [];
  #next: number;

  constructor(host: string, base: number) {
    this.#host = host;
    this.#next = base;
  }

  /** Ports skipped so far because they were in use. */
  get taken(): readonly number[] {
    return this.#taken;
  }

  /** The next port to try. */
  get next(): number {
    return this.#next;
  }

  /**
   * Returns the next free port.
   * @throws {RangeError} if none is left.
   */
  async take(): Promise<number> {
    for (;;) {
      const port = this.#next;
      if (port > portMax) throw new RangeError(`no free port is available below ${portMax + 1}`);
      this.#next += 1;
      if (await isFree(this.#host, port)) return port;
      this.#taken.push(port);
    }
  }
}

/** Whether this process could listen at an address. With port 0, whether it has the host. */
export function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/**
 * Finds the processes that hold the sorted ports, merging each one's consecutive ports into a
 * range.
 */
export function holdersOf(ports: readonly number[]): readonly TakenPorts[] {
  const holders = portHolders(ports);
  const taken: TakenPorts[] = [];
  for (const port of ports) {
    const holder = holders.get(port);
    const last = taken.at(-1);
    if (last !== undefined && last.to + 1 === port && last.holder?.pid === holder?.pid) {
      taken[taken.length - 1] = { ...last, to: port };
    } else taken.push({ from: port, to: port, holder });
  }
  return taken;
}
