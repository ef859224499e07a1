import type { ZoneRules } from "@meridian/zones";
import type { World } from "./world.ts";

/** One operation or recipe in a zone of its own. */
export interface Trial {
  readonly world: World;
  readonly rules: ZoneRules;
  /** The zone's prefix. */
  readonly root: string;
  /** The region that owns a regional zone. It changes when the zone moves. */
  home: string | undefined;
}

/** A value that contains a number, in the form that the zone's policy requires. */
export function valueOf({ conflict }: ZoneRules, number: number): string {
  if (conflict === "set") return `[${number}]`;
  return conflict === "map" ? `{"n":${number}}` : String(number);
}

/** The number in a value of `valueOf`. */
export function numberIn(text: string): number {
  return Number(/\d+/.exec(text)?.[0]);
}
