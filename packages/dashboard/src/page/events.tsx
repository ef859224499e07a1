import type { FleetEvent } from "@meridian/admin";
import type { JSX } from "preact";
import { duration } from "./state.ts";

const hourMs = 3_600_000;

/** A horizontal timeline of the last hour's events. */
export function EventBand(props: {
  readonly events: readonly FleetEvent[];
  readonly nowMs: number;
}): JSX.Element {
  const { events, nowMs } = props;
  const recent = events.filter(({ toMs = nowMs }) => toMs > nowMs - hourMs);
  const share = (ms: number): number => Math.max(0, 100 * (1 - (nowMs - ms) / hourMs));
  return (
    <div class="band" role="img" aria-label={`${recent.length} events in the last hour`}>
      {recent.map(({ id, level, text, fromMs, toMs = nowMs }) => (
        <i
          key={id}
          class={level}
          title={text}
          style={{ left: `${share(fromMs)}%`, width: `${share(toMs) - share(fromMs)}%` }}
        />
      ))}
      <span>1 h ago</span>
      <span>now</span>
    </div>
  );
}

/** Lists events, newest first. */
export function TimeLine(props: {
  readonly events: readonly FleetEvent[];
  readonly nowMs: number;
  readonly isWhole?: boolean;
}): JSX.Element {
  const { events, nowMs, isWhole = false } = props;
  if (events.length === 0) return <p class="quiet">Nothing has happened lately.</p>;
  return (
    <ol class={isWhole ? "time-line whole" : "time-line"}>
      {events.map(({ id, level, kind, text, cause, fromMs, toMs, evidence }) => (
        <li key={id}>
          <time dateTime={new Date(fromMs).toISOString()}>{timeOf(fromMs, nowMs)}</time>
          <b class={level}>{kind}</b>
          <span>
            {text}
            {cause === "" ? null : <span class="quiet">{` – ${cause}`}</span>}
            {evidence === "" || !isWhole ? null : <code>{evidence}</code>}
          </span>
          <span class="quiet">{lasted(fromMs, toMs, nowMs)}</span>
        </li>
      ))}
    </ol>
  );
}

function timeOf(ms: number, nowMs: number): string {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date(nowMs).toDateString();
  return isToday ? date.toLocaleTimeString("en-GB") : date.toLocaleString("en-GB");
}

function lasted(fromMs: number, toMs: number | undefined, nowMs: number): string {
  if (toMs === undefined) return `for ${duration(Math.max(0, nowMs - fromMs))} now`;
  return toMs > fromMs ? `for ${duration(toMs - fromMs)}` : "";
}
