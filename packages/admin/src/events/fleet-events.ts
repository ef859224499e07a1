import type { ChannelCallOptions } from "@meridian/client";
import type { Encodable, IEvent, IEventsRequest, IEventsResponse } from "@meridian/wire";
import { refusalIn } from "../session-list.ts";
import { type FleetEvent, mergeEvents, type SeenEvent } from "./merge-events.ts";

/** A connection for reading one node's events. */
export interface EventsChannel {
  events(
    request: Encodable<IEventsRequest>,
    options?: ChannelCallOptions,
  ): Promise<IEventsResponse>;
  close(): unknown;
}

/** Options for `FleetEvents`. */
export interface FleetEventsOptions {
  /** Opens a channel to `host:port`. It is closed after the query, even on failure. */
  openChannel(address: string): EventsChannel;
  /** Omits events that ended before this time, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** Deadline per node. Nodes are queried in parallel. Defaults to 2 s. */
  readonly deadlineMs?: number | undefined;
}

/** The fleet's merged events, and the nodes that could not be queried. */
export interface FleetEventList {
  /** The merged events, oldest first. */
  readonly events: readonly FleetEvent[];
  /** Nodes that did not respond. */
  readonly unreachable: readonly string[];
  /** The permission error, if any node denied the caller access to its events. */
  readonly refusal?: Error | undefined;
}

/** The cursor and cached events of one node. */
interface Known {
  last: number;
  readonly events: Map<string, IEvent>;
}

const deadlineMs = 2_000;

/**
 * Collects the events of all nodes. Each poll fetches only new events, and cached events are kept
 * when their node goes down.
 */
export class FleetEvents {
  readonly #options: FleetEventsOptions;
  readonly #known = new Map<string, Known>();

  constructor(options: FleetEventsOptions) {
    this.#options = options;
  }

  /** Polls all nodes in parallel. */
  async look(
    nodes: readonly { readonly node: string; readonly address: string }[],
  ): Promise<FleetEventList> {
    const answers = await Promise.all(nodes.map((node) => this.#ask(node)));
    const seen = [...this.#known].flatMap(([node, { events }]) => {
      return [...events.values()].map((event): SeenEvent => ({ ...event, node }));
    });
    const refusal = answers.find((answer) => answer instanceof Error);
    const unreachable = nodes.flatMap(({ node }, index) =>
      answers[index] === "silent" ? [node] : [],
    );
    return { events: mergeEvents(seen), unreachable, refusal };
  }

  /**
   * Drops the cached events whose key has had no report since a time. Reports of one key are kept
   * or dropped together, because the first one gives a merged event its id.
   */
  forgetBefore(timeMs: number): void {
    const all = [...this.#known.values()].map(({ events }) => events);
    const recent = all.flatMap((events) => {
      return [...events.values()].filter(({ toMs }) => toMs === 0 || toMs >= timeMs);
    });
    const kept = new Set(recent.map(({ key }) => key));
    for (const events of all) {
      for (const [id, { key }] of events) if (!kept.has(key)) events.delete(id);
    }
  }

  async #ask(place: {
    readonly node: string;
    readonly address: string;
  }): Promise<"told" | "silent" | Error> {
    const { sinceMs } = this.#options;
    const known = this.#known.get(place.node) ?? { last: 0, events: new Map<string, IEvent>() };
    const channel = this.#options.openChannel(place.address);
    try {
      const request = { sinceMs, after: known.last };
      const options = { deadlineMs: this.#options.deadlineMs ?? deadlineMs };
      const { events, last } = await channel.events(request, options);
      // A node that has lost its disk restarts its sequence numbers.
      if (last < known.last) known.last = 0;
      else known.last = last;
      for (const event of events) known.events.set(`${event.key} ${event.fromMs}`, event);
      this.#known.set(place.node, known);
      return "told";
    } catch (error) {
      return refusalIn(error) ?? "silent";
    } finally {
      channel.close();
    }
  }
}
