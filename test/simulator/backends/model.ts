import { isDeepStrictEqual } from "node:util";
import { must } from "../platform/failure.ts";
import type { Trace } from "../scenario.ts";
import { type BackedRegion, root } from "./backed-region.ts";
import type { MemoryBackend } from "./memory-backend.ts";

const keys = 5;

/** The values that every store must have: those of the last acknowledged writes. */
export class Model {
  readonly #region: BackedRegion;
  readonly #trace: Trace;
  readonly #values: Map<string, string>;
  #writes = 0;

  constructor(region: BackedRegion, trace: Trace) {
    this.#region = region;
    this.#trace = trace;
    this.#values = new Map(Object.entries(region.first.values));
  }

  /** Records a write. An undefined value is a deletion. */
  expect(path: string, value: string | undefined): void {
    this.#trace.event(`${path} = ${value}`);
    if (value === undefined) this.#values.delete(path);
    else this.#values.set(path, value);
  }

  /** Writes through Meridian until that is acknowledged. By default, it draws key and value. */
  async write(...given: [] | [name: string, value: string | undefined]): Promise<void> {
    const { client, outcome, group, scene, tree } = this.#region;
    const [name, value] = given.length === 0 ? this.#draw() : given;
    const path = `${root}/${name}`;
    for (let tries = 0; tries < 20; tries += 1) {
      if (!client.isOpen) await client.open((await group.led()).place.node);
      // The import has made the root a container, which is deleted after its last key.
      const put = (data: string) =>
        tree().stat(path)
          ? client.set(path, data)
          : client.write({ create: { path, data: Buffer.from(data), parents: true } });
      const write =
        value === undefined ? client.write({ delete: { path, version: -1 } }) : put(value);
      const code = await outcome(write);
      if (code === "" || (code === "NO_NODE" && !value)) return this.expect(path, value);
      this.#trace.event(`a write of ${path} is refused with ${code}`);
      await scene.run(200);
    }
    must(false, () => `${path} cannot be written`);
  }

  /**
   * Writes directly to a backend that has every earlier write, and waits for the import.
   * `onWritten` is called before Meridian knows of the write.
   */
  async writeAt(system: MemoryBackend, onWritten: () => void): Promise<void> {
    const { scene, values } = this.#region;
    const [name, value] = this.#draw();
    const path = `${root}/${name}`;
    await this.#agree();
    if (value === undefined) system.delete(path);
    else system.put(path, value);
    this.expect(path, value);
    onWritten();
    await scene.until(`${path} is imported from ${system.name}`, () => values()[path] === value);
  }

  /** Checks that the tree and both backends have the model's values, once they are current. */
  async check(): Promise<void> {
    await this.#region.level();
    const found = JSON.stringify(this.#stores());
    must(this.#isAgreed(), () => `expected ${JSON.stringify([...this.#values])}, found ${found}`);
  }

  async #agree(): Promise<void> {
    const { scene, status } = this.#region;
    const isIdle = (): boolean => status().every(({ waiting }) => waiting === 0);
    await scene.until("all stores agree", () => this.#isAgreed() && isIdle());
  }

  #stores(): readonly Record<string, string>[] {
    const { first, second, values } = this.#region;
    return [values(), first.values, second.values];
  }

  #isAgreed(): boolean {
    const expected = Object.fromEntries(this.#values);
    return this.#stores().every((values) => isDeepStrictEqual(values, expected));
  }

  #draw(): readonly [string, string | undefined] {
    const { random } = this.#region.scene;
    this.#writes += 1;
    return [`k${Math.floor(random() * keys)}`, random() < 0.45 ? undefined : `${this.#writes}`];
  }
}
