import type { Socket } from "node:net";
import type { Flow } from "@meridian/transport";

/** A page may take as long as a slice of the node's time, and this is the size of a slice. */
const pageCost = 1024 * 1024;
const stepCost = 256 * 1024;

/** Resolves in the caller's next turn. A long listing calls it between its steps. */
export type Pace = () => Promise<void>;

/** A monitoring tool's connection, which asks for one page. */
export interface Inspector {
  readonly socket: Socket;
  readonly flow: Flow;
}

/** The rejection of a page whose caller has left. */
class Left extends Error {}

/**
 * Builds the four-letter commands' answers and the admin pages in their store's turns, and counts
 * them as answers until they are read. The size of a listing is known only afterwards, so a door
 * builds one at a time, and the next waits until the last has found its memory.
 */
export class Inspections {
  readonly #waiting = new Set<() => void>();
  #isListing = false;

  /** Resolves with the page, or with undefined once it has destroyed the socket. */
  async run<Page extends { readonly text: string }>(
    { socket, flow }: Inspector,
    isListing: boolean,
    build: (pace: Pace) => Promise<Page>,
  ): Promise<Page | undefined> {
    if (socket.destroyed || (isListing && !(await this.#enter(socket)))) return undefined;
    const memory = flow.answer(() => socket.destroy());
    socket.once("close", () => memory.release());
    const pace = async (cost: number = stepCost): Promise<void> => {
      await new Promise<void>((resolve) => void flow.run(cost, resolve));
      if (!socket.writable) throw new Left();
    };
    try {
      await pace(pageCost);
      const page = await build(pace);
      // The text and its encoding exist together.
      const bytes = 2 * page.text.length;
      const isGranted = await new Promise<boolean>((resolve) => {
        if (memory.ask(bytes, isListing ? resolve : undefined)) resolve(true);
        else if (!isListing) resolve(false);
      });
      memory.hold(bytes);
      if (isGranted) return page;
    } catch (error) {
      if (!(error instanceof Left)) throw error;
    } finally {
      if (isListing) this.#leave();
    }
    socket.destroy();
    return undefined;
  }

  #enter(socket: Socket): Promise<boolean> {
    return new Promise((resolve) => {
      const start = (): void => resolve(true);
      if (!this.#isListing) start();
      else this.#waiting.add(start);
      this.#isListing = true;
      socket.once("close", () => this.#waiting.delete(start) && resolve(false));
    });
  }

  #leave(): void {
    const [next] = this.#waiting;
    this.#isListing = next !== undefined && this.#waiting.delete(next);
    next?.();
  }
}
