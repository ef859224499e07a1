import type { JSX } from "preact";
import type { Seen } from "./state.ts";

/** Maximum number of cluster names that fit in the header. */
const namesMax = 3;

/** Shows the percentage of consistency checks that passed, and the clusters that it stands for. */
export function Score({ seen }: { readonly seen: Seen }): JSX.Element {
  const { score, promises = [] } = seen.score ?? {};
  if (score === undefined) return <p class="score quiet">consistency: not checked yet</p>;
  const { clusters = [] } = seen.coverage ?? {};
  const checked = promises.reduce((sum, each) => sum + each.checked, 0);
  const broken = promises.filter(({ violated }) => violated > 0);
  const counts = promises.map((each) => `${each.promise}: ${each.violated} of ${each.checked}`);
  // Round down, so that an imperfect score never shows as 100 %.
  const percent = Math.floor(score * 10_000) / 100;
  const names = broken.map(({ promise }) => promise).join(", ");
  const covered = clusters.flatMap(({ cluster, state }) => (state === "checked" ? cluster : []));
  const share = `${covered.length} of ${clusters.length} clusters`;
  const isWell =
    covered.length > 0 &&
    seen.unchecked.length === 0 &&
    clusters.every(({ state }) => state !== "failing") &&
    seen.view.clusters.every(({ leader }) => leader !== "");
  const level = broken.length > 0 ? "bad" : isWell ? "good" : "unknown";
  const scope = (covered.length <= namesMax && covered.join(", ")) || share;
  const rest = gapsOf(seen).length === 0 ? "" : "; not everything is checked";
  return (
    <p class={`score ${level}`} title={[...counts, ...gapsOf(seen)].join("\n")}>
      {`consistency ${percent} %`}
      {broken.length === 0 ? ` in ${scope}` : ` – violated: ${names}`}
      <span class="quiet">{` (${checked.toLocaleString("en")} checks${rest})`}</span>
    </p>
  );
}

/** Lists what the score does not cover. */
export function ScoreGaps({ seen }: { readonly seen: Seen }): JSX.Element {
  return (
    <>
      {gapsOf(seen).map((gap) => (
        <p class="legend gap">{gap}</p>
      ))}
    </>
  );
}

function gapsOf({ coverage, unchecked }: Seen): readonly string[] {
  const silent = { what: `reads from ${unchecked.join(", ")}`, reason: "no connection" };
  return [...(coverage?.gaps ?? []), ...(unchecked.length > 0 ? [silent] : [])].map(
    ({ what, reason }) => `The consistency score leaves out ${what} (${reason}).`,
  );
}
