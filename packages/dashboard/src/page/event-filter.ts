import type { FleetEvent } from "@meridian/admin";

/** Conditions that an event must meet. A missing or empty one matches all events. */
export interface EventFilter {
  /**
   * Search words. Each must name one of the event's nodes or occur in its text or cause (any case).
   */
  readonly text?: string;
  readonly kind?: string;
  readonly region?: string;
  /** `ongoing` or `ended`. */
  readonly state?: string;
}

/** Returns the events that match a filter, ongoing ones first. */
export function filterEvents(events: readonly FleetEvent[], filter: EventFilter): FleetEvent[] {
  const words = (filter.text ?? "").toLowerCase().split(/\s+/);
  const matches = (event: FleetEvent): boolean => {
    const { text, cause, kind, region, toMs } = event;
    const fields = { kind, region, state: toMs === undefined ? "ongoing" : "ended" };
    const names = ["kind", "region", "state"] as const;
    if (names.some((name) => (filter[name] || fields[name]) !== fields[name])) return false;
    return words.every(
      (word) => `${text} ${cause}`.toLowerCase().includes(word) || concerns(event, word),
    );
  };
  const rank = ({ toMs }: FleetEvent): number => (toMs === undefined ? 0 : 1);
  return events.filter(matches).sort((a, b) => rank(a) - rank(b));
}

/** Whether an event names a node, or is an alarm from that node's log. */
export function concerns(event: FleetEvent, node: string): boolean {
  const { id, text, cause, seenBy } = event;
  if (isLogged(event) && seenBy.includes(node)) return true;
  return wordsOf(`${text} ${cause}`).includes(node) || id.split("/").includes(node);
}

/** Whether an event is a warning or an error from the log of a node. */
export function isLogged({ id }: FleetEvent): boolean {
  return id.startsWith("alarm/");
}

/** Whether an event is an alarm that still holds. A page that shows alarms leaves it out. */
export function isOngoingAlarm({ kind, toMs }: FleetEvent): boolean {
  return kind === "alarm" && toMs === undefined;
}

/** Splits a text into possible node names and the text between them. */
export function wordsOf(text: string): readonly string[] {
  return text.split(/([\w-]+(?:\.[\w-]+)*)/);
}
