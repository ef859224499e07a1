import type { FleetEvent } from "@meridian/admin";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type EventFilter, filterEvents, isLogged } from "./event-filter.ts";
import { duration, timeOfDay } from "./format.ts";
import { Linked } from "./names.tsx";
import { Lacking } from "./query.tsx";
import type { Seen } from "./state.ts";

const hourMs = 3_600_000;

/** The events page: all events, with a filter. */
export function Events({ seen }: { readonly seen: Seen }): JSX.Element {
  const { events, view } = seen;
  const [filter, setFilter] = useState<EventFilter>({});
  const shown = filterEvents(events, filter);
  const choice = (field: keyof EventFilter, values: readonly string[]): JSX.Element => (
    <select
      aria-label={field}
      value={filter[field] ?? ""}
      onChange={({ currentTarget }) => setFilter({ ...filter, [field]: currentTarget.value })}
    >
      {[...new Set(["", ...values, filter[field] ?? ""])].sort().map((value) => (
        <option key={value} value={value}>
          {value || `any ${field}`}
        </option>
      ))}
    </select>
  );
  const kinds = events.map(({ kind }) => kind);
  const regions = view.regions.map(({ name }) => name);
  return (
    <section class="wide">
      <h2>Events</h2>
      <div class="controls">
        <input
          type="search"
          aria-label="text"
          placeholder="Filter by text or node"
          onInput={({ currentTarget }) => setFilter({ ...filter, text: currentTarget.value })}
        />
        {choice("kind", kinds)}
        {choice("region", regions)}
        {choice("state", ["ongoing", "ended"])}
        <span class="quiet">{`${shown.length} of ${events.length}`}</span>
      </div>
      <EventBand events={shown} nowMs={view.atMs} />
      <TimeLine events={shown} seen={seen} isWhole />
    </section>
  );
}

/** A horizontal timeline of the last hour's events. */
export function EventBand(props: {
  readonly events: readonly FleetEvent[];
  readonly nowMs: number;
}): JSX.Element {
  const { events, nowMs } = props;
  const recent = events.filter(({ toMs = nowMs }) => toMs > nowMs - hourMs);
  const share = (ms: number): number => Math.max(0, 100 * Math.min(1, 1 - (nowMs - ms) / hourMs));
  return (
    <div class="band" role="img" aria-label={`${recent.length} events in the last hour`}>
      {recent.toReversed().map(({ id, level, text, fromMs, toMs = nowMs }) => (
        <i
          key={id}
          class={level}
          title={text}
          style={{ right: `${100 - share(toMs)}%`, width: `${share(toMs) - share(fromMs)}%` }}
        />
      ))}
      <span>1 h ago</span>
      <span>now</span>
    </div>
  );
}

/** Lists events in the given order. An event that has ended is grey. */
export function TimeLine(props: {
  readonly events: readonly FleetEvent[];
  readonly seen: Seen;
  /** Whether to show the evidence. */
  readonly isWhole?: boolean;
  /** Whether the page shows the ongoing alarms elsewhere, and `events` lacks them. */
  readonly hasAlarmsApart?: boolean;
}): JSX.Element {
  const { events, seen, isWhole = false } = props;
  const { view, unheard, eventsRefusal } = seen;
  const lacking =
    eventsRefusal === undefined ? (
      <Lacking what="the latest events" of={unheard} />
    ) : (
      <p class="unknown note">{`Not known: ${eventsRefusal}`}</p>
    );
  if (events.length === 0) {
    const none = props.hasAlarmsApart ? "No events, apart from any ongoing alarms." : "No events.";
    return unheard.length > 0 || eventsRefusal ? lacking : <p class="quiet">{none}</p>;
  }
  return (
    <>
      {lacking}
      <ol class="time-line">
        {events.map((event) => {
          const { id, level, kind, fromMs, toMs, evidence } = event;
          const isEnded = durationMs(event) > 0;
          // Only the nodes that reported an event can report its end.
          const isOrphan = toMs === undefined && event.seenBy.every((it) => unheard.includes(it));
          return (
            <li key={id} class={isEnded ? "ended" : ""}>
              <time dateTime={new Date(fromMs).toISOString()}>{timeOf(fromMs, view.atMs)}</time>
              <b class={isEnded ? "" : level}>{kind}</b>
              <span class="note">
                <Linked text={sentenceOf(event)} view={view} />
                {evidence === "" || !isWhole ? null : <code>{evidence}</code>}
              </span>
              <span class={toMs === undefined ? `ongoing ${isOrphan ? "unknown" : level}` : ""}>
                {isOrphan ? "end not known" : stateOf(event, view.atMs)}
              </span>
            </li>
          );
        })}
      </ol>
    </>
  );
}

function sentenceOf(event: FleetEvent): string {
  const { text, cause, seenBy } = event;
  const sentence = cause === "" ? text : `${text} – ${cause}`;
  // An alarm from a log message does not include its node's name.
  if (!isLogged(event)) return sentence;
  return `${sentence} (on ${seenBy.length > 3 ? `${seenBy.length} nodes` : seenBy.join(", ")})`;
}

function timeOf(ms: number, nowMs: number): string {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date(nowMs).toDateString();
  return isToday ? timeOfDay(ms) : date.toLocaleString("en-GB");
}

function stateOf(event: FleetEvent, nowMs: number): string {
  const { fromMs, toMs } = event;
  if (toMs === undefined) return `ongoing, ${duration(Math.max(0, nowMs - fromMs))}`;
  return durationMs(event) > 0 ? `ended after ${duration(durationMs(event))}` : "";
}

/**
 * Returns the duration of an ended event. A log message has no duration, even if it is repeated.
 */
function durationMs(event: FleetEvent): number {
  return isLogged(event) ? 0 : (event.toMs ?? event.fromMs) - event.fromMs;
}
