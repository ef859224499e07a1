import { parseAddress } from "@meridian/input";
import { alarmOf } from "@meridian/serving";
import type { NameBook } from "@meridian/transport";

import type { Condition } from "./process-alarm.ts";

/** Looks in a row at which a name must fail. A single late answer raises no alarm. */
const looksMin = 3;

/** Finds the other nodes whose names this node has tried to resolve, and cannot. */
export class PeerNames {
  readonly #names: Pick<NameBook, "resolve" | "troubleWith">;
  readonly #node: string;
  /** The number of looks in a row at which each name failed. */
  #failing: ReadonlyMap<string, number> = new Map();
  readonly #asking = new Set<string>();

  constructor(names: Pick<NameBook, "resolve" | "troubleWith">, node: string) {
    this.#names = names;
    this.#node = node;
  }

  /** Judges the names in these host:port addresses. Call this once a second. */
  look(addresses: readonly string[]): Condition | undefined {
    const failing = addresses
      .flatMap((address) => parseAddress(address)?.host ?? [])
      .filter((host) => this.#names.troubleWith(host) !== "");
    this.#failing = new Map(failing.map((host) => [host, 1 + (this.#failing.get(host) ?? 0)]));
    for (const host of failing) this.#askAgain(host);
    const hosts = [...this.#failing].flatMap(([host, looks]) => (looks < looksMin ? [] : [host]));
    const [first] = hosts;
    if (first === undefined) return undefined;
    const more = hosts.length > 1 ? ` and ${hosts.length - 1} more` : "";
    const names = `${first} (${this.#names.troubleWith(first)})${more}`;
    return { ...alarmOf("dns-failing", this.#node, names), level: "warning", fields: { hosts } };
  }

  /** No connection may need the name soon, and its last failure would then stand. */
  #askAgain(host: string): void {
    if (this.#asking.has(host)) return;
    this.#asking.add(host);
    void this.#names.resolve(host).then(() => this.#asking.delete(host));
  }
}
