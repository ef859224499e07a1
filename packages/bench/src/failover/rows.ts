/** Meridian's layouts, with their titles. The peers always have one voter in each site. */
const layouts = {
  three: "three nodes",
  witness: "two nodes and a witness",
  several: "three voters in a site",
  regional: "by a regional node",
} as const;

/** What happens to the leader's site, with its title. */
const faults = {
  killed: "killed",
  silent: "silent",
  lossy: "30 % loss",
  slow: "700 ms slower",
  restarted: "restarted",
} as const;

/** The figures of a series of trials, with their titles and units. */
const figures = {
  median: ["median pause", "ms"],
  worst: ["worst pause", "ms"],
  failed: ["failed in all trials", "calls"],
  later: ["a later write", "ms"],
} as const;

/** How Meridian's nodes are spread over the sites. */
export type FailoverLayout = keyof typeof layouts;

/** What happens to the leader's site. */
export type Fault = keyof typeof faults;

/** One row of the table of failovers. The rows of one layout and fault share their trials. */
export interface FailoverRow {
  readonly name: string;
  readonly title: string;
  readonly unit: string;
  readonly layout: FailoverLayout;
  readonly fault: Fault;
  readonly figure: keyof typeof figures;
}

/** All rows, named like `three-silent-median`. */
export const failoverRows: readonly FailoverRow[] = keysOf(layouts).flatMap((layout) =>
  keysOf(faults).flatMap((fault) =>
    keysOf(figures).map((figure) => {
      const [what, unit] = figures[figure];
      const title = `${layouts[layout]}, ${faults[fault]}: ${what}`;
      return { name: `${layout}-${fault}-${figure}`, title, unit, layout, fault, figure };
    }),
  ),
);

function keysOf<T extends object>(table: T): readonly (keyof T)[] {
  return Object.keys(table) as (keyof T)[];
}
