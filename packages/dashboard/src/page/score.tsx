import type { JSX } from "preact";
import { timeOfDay } from "./format.ts";
import type { Seen } from "./state.ts";

/** The checks read several times a second. After this long without a read, they are stuck. */
const stuckMs = 10_000;

/** Shows the percentage of consistency checks that passed, with the counts in a tooltip. */
export function Score({ seen }: { readonly seen: Seen }): JSX.Element {
  const { score, promises = [] } = seen.score ?? {};
  if (score === undefined) return <p class="score quiet">consistency: not checked yet</p>;
  const checked = promises.reduce((sum, each) => sum + each.checked, 0);
  const broken = promises.filter(({ violated }) => violated > 0);
  const counts = promises.map((each) => `${each.promise}: ${each.violated} of ${each.checked}`);
  // Round down, so that an imperfect score never shows as 100 %.
  const percent = Math.floor(score * 10_000) / 100;
  const names = broken.map(({ promise }) => promise).join(", ");
  const lastMs = seen.checked?.toMs;
  const since = lastMs === undefined ? "yet" : `since ${timeOfDay(lastMs)}`;
  const gaps = [
    ...(seen.view.atMs - (lastMs ?? 0) > stuckMs ? [`strict reads not checked ${since}`] : []),
    ...(seen.unchecked.length > 0 ? [`not checked in ${seen.unchecked.join(", ")}`] : []),
  ];
  // A region that stops responding is no longer checked either.
  const isWhole = gaps.length === 0 && seen.view.clusters.every(({ leader }) => leader !== "");
  const level = broken.length > 0 ? "bad" : isWhole ? "good" : "unknown";
  return (
    <p class={`score ${level}`} title={counts.join("\n")}>
      {`consistency ${percent} %`}
      <span class="quiet">{` of ${checked.toLocaleString("en")} checks`}</span>
      {broken.length === 0 ? null : ` – violated: ${names}`}
      {isWhole ? null : ` – ${gaps.join("; ") || "only where clusters respond"}`}
    </p>
  );
}
