import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import type { Charted, Figure } from "../server/history.ts";
import type { View } from "../server/view.ts";
import { Chart, type Series } from "./chart.tsx";
import { amount, bytes, duration } from "./format.ts";
import { Note, useAnswer } from "./query.tsx";
import { linkTo } from "./route.ts";

/** The time spans that charts offer, in milliseconds. */
export const spans = { "5 min": 300_000, "15 min": 900_000, "1 h": 3_600_000 };

const percentiles = { p50: "p50Ms", p99: "p99Ms", "p99.9": "p999Ms" } as const;

/** The charts page: a line for each region, or for each node of one region. */
export function ChartsPage(props: { readonly view: View; readonly region: string }): JSX.Element {
  const { view, region } = props;
  return (
    <Charts scope={region === "" ? {} : { region }}>
      <select
        aria-label="region"
        value={region}
        onChange={({ currentTarget }) => location.assign(linkTo("charts", currentTarget.value))}
      >
        <option value="">all regions</option>
        {view.regions.map(({ name }) => (
          <option value={name}>{`nodes of ${name}`}</option>
        ))}
      </select>
    </Charts>
  );
}

/** Charts the load and resources of all regions, one region or one node. */
export function Charts(props: {
  readonly scope: { readonly region?: string; readonly node?: string };
  /** Additional controls. */
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { scope, children } = props;
  const [span, setSpan] = useState<keyof typeof spans>("5 min");
  const [percentile, setPercentile] = useState<keyof typeof percentiles>("p99");
  const query = { ...scope, spanMs: String(spans[span]) };
  const { answer, error } = useAnswer<Charted>("history", query);
  const isNode = scope.node !== undefined;
  const isAll = !isNode && scope.region === undefined;
  const linesOf = (figure: Figure): readonly Series[] =>
    (answer?.lines ?? []).map(({ name, isPartial, [figure]: values }) => {
      return isNode
        ? { name, values }
        : { name, values, isPartial, link: linkTo(isAll ? "charts" : "nodes", name) };
    });
  const latencies = isNode
    ? Object.entries(percentiles).flatMap(([name, figure]) => {
        return linesOf(figure).map(({ values }) => ({ name, values }));
      })
    : linesOf(percentiles[percentile]);
  const charts = [
    ["Requests per second", linesOf("requests"), amount],
    [isNode ? "Latency" : `Latency, ${percentile}`, latencies, duration],
    ["Errors per second", linesOf("errors"), amount],
    [
      isAll ? "Lowest free disk space of any node" : "Free disk space",
      linesOf("diskFreeBytes"),
      bytes,
    ],
    [isAll ? "Highest memory use of any node" : "Memory", linesOf("memoryBytes"), bytes],
  ] as const;
  return (
    <>
      <div class="wide controls">
        {children}
        <Choice name="time span" of={spans} chosen={span} onChoice={setSpan} />
        {isNode ? null : (
          <Choice name="percentile" of={percentiles} chosen={percentile} onChoice={setPercentile} />
        )}
        <Note error={error} isEmpty={answer === undefined} empty="Loading …" />
      </div>
      {answer === undefined
        ? null
        : charts.map(([title, series, format]) => (
            <section>
              <h2>{title}</h2>
              <Chart charted={answer} series={series} format={format} />
            </section>
          ))}
    </>
  );
}

/** A row of buttons that selects one key of an object. */
export function Choice<Key extends string>(props: {
  readonly name: string;
  readonly of: Readonly<Record<Key, unknown>>;
  readonly chosen: Key;
  readonly onChoice: (key: Key) => void;
}): JSX.Element {
  return (
    <span class="choice" role="group" aria-label={props.name}>
      {(Object.keys(props.of) as Key[]).map((key) => (
        <button
          type="button"
          aria-pressed={key === props.chosen}
          onClick={() => props.onChoice(key)}
        >
          {key}
        </button>
      ))}
    </span>
  );
}
