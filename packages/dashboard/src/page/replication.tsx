import type { JSX } from "preact";
import type { Charted } from "../server/history.ts";
import type { View } from "../server/view.ts";
import { Chart } from "./chart.tsx";
import { duration } from "./format.ts";
import { AgeMatrix, LatencyMatrix, Losses } from "./matrices.tsx";
import { Note, useAnswer } from "./query.tsx";

/** The replication page: staleness, round-trip times, and the expected loss if a region fails. */
export function Replication({ view }: { readonly view: View }): JSX.Element {
  if (view.regions.length < 2) {
    return <p class="quiet">The platform has one region, so nothing is replicated to another.</p>;
  }
  const risk = (
    <section>
      <h2>Data at risk</h2>
      <Losses view={view} />
    </section>
  );
  if (view.copies.rows.length === 0) return risk;
  return (
    <>
      <section>
        <h2>Staleness in seconds: each row's mirror of each column</h2>
        <AgeMatrix view={view} />
      </section>
      <section>
        <h2>Round trips between regions, in milliseconds</h2>
        <LatencyMatrix view={view} />
      </section>
      {risk}
      <section>
        <h2>Staleness of the global state, highest node</h2>
        <StalenessChart />
      </section>
    </>
  );
}

function StalenessChart(): JSX.Element {
  const { answer, error } = useAnswer<Charted>("history", { spanMs: "300000" });
  if (answer === undefined) return <Note error={error} isEmpty empty="Loading …" />;
  const series = answer.lines.map((line) => ({ ...line, values: line.globalAgeMs }));
  return <Chart charted={answer} series={series} format={duration} />;
}
