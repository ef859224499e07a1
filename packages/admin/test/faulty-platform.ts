import type { CheckedClient } from "../src/index.ts";

/** The fault that a fake platform injects in its second region. */
export type Fault =
  | "none"
  | "stale read"
  | "lost propagation"
  | "diverged mirror"
  | "other version"
  | "lost event";

interface Value {
  readonly data: string;
  readonly version: number;
  readonly mzxid: number;
}

const missing = Object.assign(new Error("no such node"), { code: "NO_NODE" });
const path = "/check";

/** A register with an owner and one mirror. Responses are faulty starting at a given write. */
export class FaultyPlatform {
  readonly #log: Value[] = [];
  readonly #watchers: ((value: Value) => void)[] = [];
  readonly #fault: Fault;
  readonly #from: number;

  constructor(fault: Fault, from = 5) {
    this.#fault = fault;
    this.#from = from;
  }

  /** Drops the latest writes, as a faulty failover would. */
  lose(count: number): void {
    this.#log.splice(-count);
  }

  client(region: "owner" | "mirror"): CheckedClient {
    const client = {
      region,
      token: "token",
      create: (_: string, data: string) => Promise.resolve({ stat: this.#write(data) }),
      set: (_: string, data: string) => Promise.resolve({ stat: this.#write(data) }),
      get: (_: string, options: { readonly consistency: string; readonly after?: string }) =>
        Promise.resolve().then(() => this.#read(region, options)),
      children: (at: string) => {
        const names = at === "/" ? [{ name: path.slice(1), stat: { dataLength: 1 } }] : [];
        return Promise.resolve({ children: names });
      },
      watch: (_: string, { signal }: { readonly signal: AbortSignal }) =>
        this.#watch(region, signal),
    };
    return client as unknown as CheckedClient;
  }

  get #isFaulty(): boolean {
    return this.#log.length >= this.#from;
  }

  #write(data: string): Value {
    const index = this.#log.length;
    const value = { data, version: index, mzxid: index + 1 };
    this.#log.push(value);
    for (const watcher of this.#watchers) watcher(value);
    return value;
  }

  #read(region: string, { consistency, after }: { consistency: string; after?: string }): object {
    const isMirror = region === "mirror" && this.#isFaulty;
    const isOld =
      isMirror &&
      ((this.#fault === "stale read" && consistency === "strict") ||
        (this.#fault === "lost propagation" && consistency === "regional" && after === undefined));
    const value = isOld ? this.#log[1] : this.#log.at(-1);
    if (value === undefined) throw missing;
    const isOther = isMirror && this.#fault === "diverged mirror" && after !== undefined;
    const text = isOther ? "9999" : value.data;
    const isCounted = isMirror && this.#fault === "other version" && after !== undefined;
    const stat = { ...value, version: value.version + Number(isCounted), origin: "" };
    const receipt = {
      servedBy: { region, node: region },
      position: { index: value.mzxid },
      stalenessMs: 10,
    };
    return { text, data: Buffer.from(text), stat, receipt };
  }

  async *#watch(region: string, signal: AbortSignal): AsyncGenerator<object> {
    const queue: Value[] = [];
    let wake = (): void => {};
    signal.addEventListener("abort", () => wake());
    this.#watchers.push((value) => {
      const isLost = this.#fault === "lost event" && value.version === this.#from;
      if (region !== "mirror" || !isLost) queue.push(value);
      wake();
    });
    while (!signal.aborted) {
      const next = queue.shift();
      if (next !== undefined) yield { kind: "changed", text: next.data };
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  }
}
