import { median } from "../median.ts";
import type { Row } from "../row.ts";
import { type PeerName, peerNames, systemTitles } from "../system.ts";

/** The factor by which Meridian must outperform each peer. */
export type Margins = Readonly<Partial<Record<PeerName, number>>>;

/** A goal's description, and the function that evaluates it. */
export type Goal = Pick<Row, "goal" | "judge">;

/**
 * Returns the factor by which one figure is better than another. A ratio above 1 means better,
 * whether higher or lower values are preferred. Returns undefined if there is nothing to compare.
 */
export function ratio(
  better: Row["better"],
  own: number | null,
  peer: number | null,
): number | undefined {
  if (own === null || peer === null || own <= 0 || peer <= 0) return undefined;
  return better === "higher" ? own / peer : peer / own;
}

/** Returns a goal that is met if the ratio to each named peer reaches its margin. */
export function byMargins(margins: Margins): Goal {
  return allOf(
    peerNames.flatMap((peer): Goal[] => {
      const margin = margins[peer];
      if (margin === undefined) return [];
      const judge: Row["judge"] = ({ ratios: { [peer]: times } }) =>
        times === null ? null : times >= margin;
      return [{ goal: `≥ ${margin} × ${systemTitles[peer]}`, judge }];
    }),
  );
}

/** Returns a goal that limits Meridian's CPU time per operation to a multiple of the floor's. */
export function byFloor(costRatioMax: number): Goal {
  return {
    goal: `CPU ≤ ${costRatioMax} × floor`,
    judge({ samples }) {
      const ratios = samples.meridian.flatMap(({ round, processorUs }) => {
        const floor = samples.floor.find((sample) => sample.round === round);
        return ratio("higher", processorUs ?? null, floor?.processorUs ?? null) ?? [];
      });
      const times = median(ratios);
      return times === null ? null : times <= costRatioMax;
    },
  };
}

/**
 * Combines goals. The result is missed if any goal is missed, and otherwise undecided if any is.
 */
export function allOf(goals: readonly Goal[]): Goal {
  return {
    goal: goals.map(({ goal }) => goal).join(", "),
    judge(outcome) {
      const verdicts = new Set(goals.map(({ judge }) => judge(outcome)));
      if (verdicts.has(false)) return false;
      return verdicts.has(null) ? null : true;
    },
  };
}

/** Returns a function that checks Meridian's figure against a fixed bound. */
export function byBound(better: Row["better"], bound: number): Row["judge"] {
  return ({ meridian }) => {
    if (meridian === null) return null;
    return better === "higher" ? meridian >= bound : meridian <= bound;
  };
}
