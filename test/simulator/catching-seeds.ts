/** The checked-in table of the seed that last caught each planted bug. */
import { readFileSync, writeFileSync } from "node:fs";

/** The table: a heading, and then a plant's name and its seed on each line. */
export const catchingSeedsFile: string = `${import.meta.dirname}/plants/seeds.tsv`;

/** Reads the seeds, by the names of their plants. @throws {Error} for a malformed line. */
export function catchingSeeds(file: string): ReadonlyMap<string, number> {
  const lines = readFileSync(file, "utf8").split("\n").slice(1).filter(Boolean);
  return new Map(
    lines.map((line) => {
      const [, plant, seed] = /^(\S+)\t(\d+)$/.exec(line) ?? [];
      if (plant !== undefined) return [plant, Number(seed)];
      throw new Error(`${file}: expected a plant, a tab and a seed: ${line}`);
    }),
  );
}

/** Adds or replaces the row of one plant. The rows stay sorted by name. */
export function keepCatchingSeed(file: string, plant: string, seed: number): void {
  const seeds = new Map(catchingSeeds(file)).set(plant, seed);
  const rows = [...seeds].map((row) => `${row.join("\t")}\n`).toSorted();
  writeFileSync(file, `plant\tseed\n${rows.join("")}`);
}
