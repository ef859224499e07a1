import { StorePlatform } from "./store-platform.ts";

/** The addresses of the servers A and B. */
export type Pair = readonly [a: string, b: string];

/** Starts one node with two stores. B has a quota of 1 MiB, and its root is a prefix of A's. */
export async function startStores(protocol: string) {
  const plan = { regions: { eu: { voters: 1 } }, processes: { only: ["eu-1"] } };
  const platform = await StorePlatform.start(plan);
  const a = await platform.create("team2", protocol, "--home", "eu");
  const b = await platform.create("team", protocol, "--home", "eu", "--quota", "1MiB");
  return Object.assign(platform, { pair: [a("eu-1"), b("eu-1")] as Pair });
}

/** What a script has seen at a pair of servers, and which calls it has made. */
export class Observations {
  readonly used = new Set<string>();
  /** Names for the ids that differ from run to run. */
  readonly names = new Map<string, string>();
  readonly #lines: string[] = [];

  /** `line` starts with the server's letter. It has revisions and zxids in the form `#12`. */
  note(line: string, value: unknown): void {
    this.#lines.push(`${line}: ${JSON.stringify(value)}`);
  }

  /** The notes, with names for ids, and ranks for each server's revisions. */
  normalised(): readonly string[] {
    return this.#lines.map((line) => {
      const own = this.#lines.filter((other) => other[0] === line[0]).join();
      const revisions = [...new Set(own.match(/(?<=#)\d+/g))].map(Number);
      const rankOf = (text: string) => String(revisions.filter((it) => it < Number(text)).length);
      const named = line.replaceAll(/\w{8,}/g, (id) => this.names.get(id) ?? id);
      return named.replaceAll(/(?<=#)\d+/g, rankOf);
    });
  }
}
