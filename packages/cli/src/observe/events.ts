import { setTimeout as sleep } from "node:timers/promises";

import type { FleetEvent, FleetEventList } from "@meridian/admin";
import { durationText } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { channelOpener } from "../connection/certificates.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { interruption } from "../data/interruption.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for `meridian events`. */
export interface EventsChoice extends PlatformChoice {
  /** The earliest moment, in milliseconds since 1970. Defaults to a day ago. */
  readonly since?: number;
  readonly follow?: true;
  /** Maximum number of events to show. The newest are kept. */
  readonly limit?: number;
  /** Shows only events of this kind, such as `election`. */
  readonly kind?: string;
}

const dayMs = 86_400_000;
const followPeriodMs = 1_000;
const head = ["TIME", "FOR", "KIND", "WHAT"];

/** Implements `meridian events`. Exits with code 8 (partial) if some nodes are unreachable. */
export async function events(choice: EventsChoice, output: Output): Promise<ExitCode> {
  const [{ FleetEvents }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  const sinceMs = choice.since ?? Date.now() - dayMs;
  const fleet = new FleetEvents({ openChannel, sinceMs });
  const { nodes } = await lookAtFleet(choice);
  const look = async (): Promise<FleetEventList> => chosen(await fleet.look(nodes), choice);
  const all = await look();
  if (all.refusal !== undefined) throw all.refusal;
  const found = { ...all, events: all.events.slice(-(choice.limit ?? Infinity)) };
  for (const text of missing(found)) note(text);
  if (choice.follow === true) return await follow(look, found, output);
  const list = found.events.map(jsonOf);
  const { unreachable } = found;
  if (output === "json") await printJson({ events: list, unreachable });
  else if (list.length > 0) await print(table(head, found.events.map(rowOf)));
  else await print("no events in this period\n");
  return unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function chosen(list: FleetEventList, { kind }: EventsChoice): FleetEventList {
  if (kind === undefined) return list;
  return { ...list, events: list.events.filter((event) => event.kind === kind) };
}

/** Polls for events, printing each when it starts and again when it ends. */
async function follow(
  look: () => Promise<FleetEventList>,
  first: FleetEventList,
  output: Output,
): Promise<ExitCode> {
  const stopped = interruption();
  const news = new (await import("@meridian/admin")).EventNews();
  let { events: found } = first;
  for (;;) {
    for (const event of news.in(found)) {
      if (output === "json") await printJson(jsonOf(event));
      else await print(table(rowOf(event).map(String), []));
    }
    const signal = await Promise.race([stopped, sleep(followPeriodMs)]);
    if (signal !== undefined) return exitCodes.ok;
    ({ events: found } = await look());
  }
}

function missing({ unreachable }: FleetEventList): readonly string[] {
  return unreachable.map((node) => `${node} is not responding: its events may be missing`);
}

function jsonOf({ toMs, evidence, ...event }: FleetEvent): object {
  const end = toMs === undefined ? {} : { toMs, durationMs: toMs - event.fromMs };
  return { ...event, ...end, ...(evidence === "" ? {} : { evidence: parsed(evidence) }) };
}

function parsed(evidence: string): unknown {
  try {
    return JSON.parse(evidence);
  } catch {
    return evidence;
  }
}

function rowOf({ fromMs, toMs, kind, text, cause }: FleetEvent): readonly unknown[] {
  const at = new Date(fromMs).toISOString().slice(0, 19).replace("T", " ");
  const lasted = toMs === undefined ? "now" : durationText(toMs - fromMs);
  return [at, lasted, kind, cause === "" ? text : `${text} (${cause})`];
}
