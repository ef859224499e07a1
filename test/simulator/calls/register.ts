import type { Shown } from "../doors/ledger.ts";
import type { World } from "./world.ts";

/** The model of one connection's view of a key or znode that all clients write. */
export class Register {
  readonly #world: World;
  readonly #path: string;
  readonly #reader: string;
  /** The most writes that an answer on this connection has shown. */
  #count = 0;

  constructor(world: World, path: string, reader: string) {
    this.#world = world;
    this.#path = path;
    this.#reader = reader;
  }

  /** The number of writes that this connection has seen. */
  get count(): number {
    return this.#count;
  }

  /** Records the start of a call, and returns the function that judges its answer. */
  begin(isLinearizable: boolean): (shown: Shown) => void {
    const [world, path, least] = [this.#world, this.#path, this.#count];
    const judge = isLinearizable ? world.log.ledger.begin(path) : undefined;
    return (shown) => {
      const { count, value } = shown;
      const text = `${this.#reader} has seen ${value} as write ${count} of ${path}`;
      if (count < least) world.report("read goes backwards", `${text}, after write ${least}`);
      if (value !== (world.log.ledger.valuesOf(path)[count - 1] ?? ""))
        world.report("wrong answer", text);
      this.#count = Math.max(this.#count, count);
      try {
        judge?.(shown);
      } catch (error) {
        world.report("wrong answer", `${this.#reader}: ${String(error)}`);
      }
    };
  }
}
