import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Timeline } from "../server/history.ts";
import { binaryBytes, timeOfDay, unknown } from "./format.ts";

/** One line of a chart. A null value is a gap. */
export interface Series {
  readonly name: string;
  readonly values: readonly (number | null)[];
  /** For each value, whether it leaves out nodes that did not respond. */
  readonly isPartial?: readonly boolean[];
  /** Whether the line shows a limit or its refusals. It is then red. */
  readonly isLimit?: boolean;
  /** URL that the line's legend entry links to. */
  readonly link?: string;
}

/** The subset of uPlot that the page uses. A separate script loads the library. */
interface Plot {
  readonly data: readonly Series["values"][];
  readonly cursor: { readonly idx?: number | null };
  setData(data: readonly Series["values"][], resetsScales: boolean): void;
  setScale(name: "x", range: { readonly min: number; readonly max: number }): void;
  setSize(size: { readonly width: number; readonly height: number }): void;
  destroy(): void;
}
declare const uPlot: new (options: object, data: object, target: HTMLElement) => Plot;

type Format = (value: number) => string;

const height = 170;
const stepsMs = [1, 2, 5, 10, 15, 30, 60].map((minutes) => minutes * 60_000);
/** Steps of an axis that are round in binary units. */
const binarySteps = { incrs: Array.from({ length: 50 }, (_, power) => 2 ** power) };
/** The legend shows no value if the newest sample is older than this. */
const currentMs = 15_000;
const colours = "#3b82f6 #f59e0b #10b981 #8b5cf6 #ec4899 #06b6d4 #84a30d #a16207 #64748b".split(
  " ",
);

/**
 * A line chart over time. Its legend shows the values under the pointer, or else the newest values.
 */
export function Chart(props: {
  readonly charted: Timeline;
  readonly series: readonly Series[];
  readonly format: Format;
}): JSX.Element {
  const { charted, series, format } = props;
  const { atMs, fromMs, toMs } = charted;
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot | undefined>(undefined);
  const [pointed, setPointed] = useState<number>();
  useEffect(() => {
    const target = place.current as HTMLDivElement;
    const empty = [[], ...series.map(() => [])];
    const made = new uPlot(optionsOf(series, format, target, setPointed), empty, target);
    plot.current = made;
    const resizing = new ResizeObserver(() => made.setSize({ width: target.clientWidth, height }));
    resizing.observe(target);
    return () => {
      resizing.disconnect();
      made.destroy();
    };
  }, [series.length]);
  useEffect(() => {
    plot.current?.setData([atMs, ...series.map(({ values }) => values)], false);
    plot.current?.setScale("x", { min: fromMs, max: toMs });
  }, [series.length, ...series.map(({ values }) => values), charted]);
  const index = pointed ?? (toMs - (atMs.at(-1) ?? 0) < currentMs ? atMs.length - 1 : -1);
  const isEmpty = series.every(({ values }) => values.every((value) => value === null));
  return (
    <>
      <div class="chart">
        <div ref={place} />
        {isEmpty ? <p class="quiet">No data</p> : null}
      </div>
      <ul class="legend">
        {series.map(({ name, values, link, isPartial, isLimit }, line) => {
          const value = values[index] ?? undefined;
          return (
            <li>
              <i
                class={isDashed(line) ? "line dashed" : "line"}
                style={{ color: colourOf(line, isLimit) }}
              />
              {link === undefined ? name : <a href={link}>{name}</a>}
              <b class="number">{value === undefined ? unknown : format(value)}</b>
              {value !== undefined && isPartial?.[index] ? (
                <span class="unknown">of some nodes</span>
              ) : null}
            </li>
          );
        })}
      </ul>
    </>
  );
}

function optionsOf(
  lines: readonly Series[],
  format: Format,
  target: HTMLElement,
  onPoint: (index: number | undefined) => void,
): object {
  const series = lines.map(({ isLimit }, line) => ({
    stroke: colourOf(line, isLimit),
    width: 1.5,
    dash: isDashed(line) ? [5, 4] : undefined,
    points: { show: false, size: 4, fill: colourOf(line, isLimit), filter: isolatedPoints },
  }));
  const grid = { stroke: "rgba(128,128,128,.2)", width: 1 };
  const axis = { stroke: getComputedStyle(target).color, grid, ticks: grid };
  const labels = (label: Format) => (_: Plot, all: number[]) => all.map((each) => label(each));
  const range = (_: Plot, _min: unknown, max: number | null) => [0, Math.max(1, 1.1 * (max ?? 0))];
  return {
    width: target.clientWidth,
    height,
    ms: 1,
    padding: [8, 24, 0, 0],
    series: [{}, ...series],
    scales: { y: { range } },
    axes: [
      { ...axis, size: 30, space: 40, incrs: stepsMs, values: labels(minuteOf) },
      { ...axis, size: 66, values: labels(format), ...(format === binaryBytes && binarySteps) },
    ],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    hooks: { setCursor: [({ cursor }: Plot) => onPoint(cursor.idx ?? undefined)] },
  };
}

/**
 * Returns the indexes of values that have gaps on both sides, which a line alone would not show.
 */
function isolatedPoints({ data }: Plot, line: number): readonly number[] {
  const isGap = (index: number): boolean => (data[line]?.[index] ?? null) === null;
  const indexes = [...(data[line] ?? []).keys()];
  return indexes.filter((index) => !isGap(index) && isGap(index - 1) && isGap(index + 1));
}

function minuteOf(ms: number): string {
  return timeOfDay(ms).slice(0, 5);
}

function colourOf(line: number, isLimit: boolean = false): string {
  return isLimit ? "#ef4444" : (colours[line % colours.length] ?? "");
}

/** Whether a line is dashed. Dashes distinguish lines once the colours repeat. */
function isDashed(line: number): boolean {
  return Math.floor(line / colours.length) % 2 === 1;
}
