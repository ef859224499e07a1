import type { Hunted } from "./hunt.ts";
import type { Plant } from "./plant.ts";

/** Lists the names and descriptions of all planted bugs. */
export function listOf(plants: readonly Plant[], json: boolean): string {
  if (json) {
    const documents = plants.map(({ name, what, file, scenario, seedsMax }) => {
      return { name, what, file, scenario, seedsMax };
    });
    return `${JSON.stringify(documents, undefined, 2)}\n`;
  }
  const lines = plants.map(({ name, what, scenario }) => {
    return `${name.padEnd(nameWidth)}${scenario.padEnd(10)} ${what}`;
  });
  return `${lines.join("\n")}\n`;
}

/** Formats the result for one planted bug. */
export function huntedLine(hunted: Hunted): string {
  const { plant, seed, keptSeed, tried, noticed, elapsedMs } = hunted;
  const { name, scenario } = plant;
  const seconds = `${(elapsedMs / 1000).toFixed(1)} s`;
  const found = seed === undefined ? "ESCAPED" : `seed ${seed}`;
  const what = noticed === "" ? `${tried} seeds noticed nothing` : noticed.slice(0, 120);
  const place = `${scenario.padEnd(10)} ${found.padEnd(9)}${seconds.padStart(7)}`;
  const line = `${name.padEnd(nameWidth)}${place}  ${what}`;
  if (keptSeed === undefined || !hasNewSeed(hunted)) return line;
  return `${line}\n${" ".repeat(nameWidth)}the kept seed ${keptSeed} no longer catches it`;
}

/** Formats the overall score, as JSON or as a summary line. */
export function scoreOf(hunted: readonly Hunted[], elapsedMs: number, json: boolean): string {
  const caught = hunted.filter(({ seed }) => seed !== undefined).length;
  if (!json) {
    const seconds = (elapsedMs / 1000).toFixed(0);
    const score = `${caught} of ${hunted.length} planted bugs were caught, in ${seconds} s\n`;
    const fresh = hunted.filter(hasNewSeed).length;
    if (fresh === 0) return score;
    return `${score}${fresh} needed a new seed; --keep-seeds writes those to plants/seeds.tsv\n`;
  }
  const plants = hunted.map(({ plant, seed, keptSeed, tried, noticed }) => {
    return { name: plant.name, scenario: plant.scenario, seed, keptSeed, tried, noticed };
  });
  return `${JSON.stringify({ caught, of: hunted.length, plants }, undefined, 2)}\n`;
}

/** Whether the bug was caught, but not by its kept seed. */
function hasNewSeed({ seed, keptSeed }: Hunted): boolean {
  return seed !== undefined && seed !== keptSeed;
}

const nameWidth = 34;
