import { type StageShape, writerRegions } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

/** Picks one of the options, by the seed. */
export type Draw = <T>(options: readonly T[]) => T;

/** Draws a platform with one to three groups, each with one site or three. */
export function drawShape(draw: Draw): StageShape {
  const groups = ["red", "green", "blue"].slice(0, draw([1, 2, 2, 3])).map((name) => {
    const first = draw([0, 1, 2]);
    const sites = [...writerRegions, ...writerRegions].slice(first, first + draw([1, 3]));
    return groupIn(name, sites, draw([1, 1, 1, 1, 1, 3]));
  });
  const voters = { globalVoters: draw([1, 1, 3]), regionalVoters: draw([1, 1, 1, 1, 3]) };
  return { ...voters, groups, ...draw([{}, { failbackMs: 3_000 }]) };
}

/** Draws the regions that mirror a zone. */
export function drawReplicate(draw: Draw): "all" | "none" | readonly string[] {
  return draw(["all", "none", "none", [draw(writerRegions)]] as const);
}
