import { useEffect, useRef } from "preact/hooks";
import type { JSX } from "preact";
import type { View } from "../server/view.ts";

/** The subset of uPlot that the page uses. A separate script loads the library. */
interface Chart {
  setData(data: readonly (readonly (number | null)[])[]): void;
  setSize(size: { readonly width: number; readonly height: number }): void;
  destroy(): void;
}
declare const uPlot: new (options: object, data: object, target: HTMLElement) => Chart;

/** The age of the global state in each region at one moment. */
interface Point {
  readonly atMs: number;
  readonly ages: ReadonlyMap<string, number>;
}

const height = 180;
const spanMs = 300_000;
/** Maximum regions in the legend. With more, the table is easier to read. */
const legendMax = 12;
const colours = ["#3b82f6", "#f59e0b", "#10b981", "#8b5cf6", "#ef4444", "#14b8a6", "#ec4899"];

/** Samples of the last five minutes, kept across page changes. */
let points: readonly Point[] = [];

/** Records the staleness of each region's copy of the global state. */
export function noteAges({ atMs, copies }: View): void {
  if (points.at(-1)?.atMs === atMs) return;
  const column = copies.origins.indexOf("global");
  const ages = copies.rows.flatMap(({ region, cells }): [string, number][] => {
    const age = cells[column]?.[0];
    return age === undefined ? [] : [[region, age]];
  });
  points = [...points.filter((point) => point.atMs > atMs - spanMs), { atMs, ages: new Map(ages) }];
}

/** How old the copy of the global state is in each region, over the last five minutes. */
export function LagChart({ view }: { readonly view: View }): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const drawn = useRef<{ readonly chart: Chart; readonly names: string } | undefined>(undefined);
  const regions = view.copies.rows.map(({ region }) => region);
  const names = regions.join(" ");
  useEffect(() => {
    const target = place.current;
    if (target === null) return;
    const ageOf = (region: string) => points.map(({ ages }) => ages.get(region) ?? null);
    const data = [points.map(({ atMs }) => atMs / 1000), ...regions.map(ageOf)];
    if (drawn.current?.names !== names) {
      drawn.current?.chart.destroy();
      drawn.current = { chart: new uPlot(optionsFor(regions, target), data, target), names };
    }
    drawn.current.chart.setData(data);
    drawn.current.chart.setSize({ width: target.clientWidth, height });
  }, [view.atMs, names]);
  useEffect(() => () => drawn.current?.chart.destroy(), []);
  return <div ref={place} class="chart" />;
}

function optionsFor(regions: readonly string[], target: HTMLElement): object {
  const series = regions.map((region, index) => ({
    label: region,
    stroke: colours[index % colours.length],
    value: (_: unknown, value: number | null) => (value === null ? "–" : inMs(value)),
  }));
  const axis = {
    stroke: getComputedStyle(target).color,
    grid: { stroke: "rgba(128,128,128,.2)" },
  };
  const range = (_: unknown, from: number, to: number) => [Math.min(from, to - 60), to];
  return {
    width: target.clientWidth,
    height,
    series: [{}, ...series],
    scales: { x: { range } },
    axes: [
      { ...axis, space: 80, values: (_: unknown, all: number[]) => all.map(timeOf) },
      { ...axis, size: 60, values: (_: unknown, all: number[]) => all.map(inMs) },
    ],
    legend: { show: regions.length <= legendMax, live: false },
    cursor: { drag: { x: false, y: false } },
  };
}

function timeOf(seconds: number): string {
  return new Date(seconds * 1000).toLocaleTimeString("en-GB");
}

function inMs(value: number): string {
  return value < 1_000 ? `${value} ms` : `${value / 1_000} s`;
}
