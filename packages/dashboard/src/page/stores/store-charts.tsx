import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { StoreChart } from "../../server/history.ts";
import type { StoreFigure } from "../../server/store-samples.ts";
import { Chart } from "../chart.tsx";
import { Choice, spans } from "../charts.tsx";
import { amount, binaryBytes, duration } from "../format.ts";
import { Note, useAnswer } from "../query.tsx";

/** The name in the legend of each line of a chart. */
type Lines = Readonly<Partial<Record<StoreFigure, string | false>>>;

/** Charts the figures of a store's health over time. */
export function StoreCharts(props: {
  readonly name: string;
  readonly protocol: string;
}): JSX.Element {
  const [span, setSpan] = useState<keyof typeof spans>("5 min");
  const query = { store: props.name, spanMs: String(spans[span]) };
  const { answer, error } = useAnswer<StoreChart>("history", query);
  const isEtcd = props.protocol === "etcd";
  const hasQuota = answer?.figures.quotaBytes.some((value) => value !== null) === true;
  const sizes = {
    bytes: "data",
    historyBytes: isEtcd && "history",
    quotaBytes: hasQuota && "quota",
  };
  const held = {
    connections: "clients",
    watches: "watches",
    sessions: isEtcd ? "leases" : "sessions",
  };
  const charts: readonly (readonly [string, Lines, (value: number) => string])[] = [
    ["Requests per second", { reads: "reads", writes: "writes", refusals: "refused" }, amount],
    ["Latency", { p50Ms: "p50", p99Ms: "p99" }, duration],
    ["Size", sizes, binaryBytes],
    [`Clients, watches and ${held.sessions}`, held, amount],
  ];
  return (
    <>
      <div class="wide controls">
        <Choice name="time span" of={spans} chosen={span} onChoice={setSpan} />
        <Note error={error} isEmpty={answer === undefined} empty="Loading …" />
      </div>
      {answer === undefined ? null : (
        <div class="wide pairs">
          {charts.map(([title, lines, format]) => {
            const series = Object.entries(lines).flatMap(([figure, name]) => {
              const isLimit = figure === "refusals" || figure === "quotaBytes";
              return name ? { name, isLimit, values: answer.figures[figure as StoreFigure] } : [];
            });
            return (
              <section>
                <h2>{title}</h2>
                <Chart charted={answer} series={series} format={format} />
              </section>
            );
          })}
        </div>
      )}
    </>
  );
}
