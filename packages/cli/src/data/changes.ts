import type { ChangesEvent, NodeChange, Position } from "@meridian/client";
import { line } from "@meridian/input";

import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { EventLimit } from "./event-limit.ts";
import { dataText, encodeData, statJson } from "./format.ts";
import type { ChangesOptions } from "./options.ts";
import { withMeridian } from "./session.ts";

/** Alias for `--from start`, for users familiar with Kafka. */
const beginning = "beginning";

/**
 * `meridian changes`: prints committed changes until interrupted, one line per change or, as JSON,
 * one line per transaction.
 */
export async function changes(options: ChangesOptions): Promise<ExitCode> {
  const { from, prefix, cluster, snapshots, output } = options;
  using limit = new EventLimit(options);
  await withMeridian(options, async (meridian) => {
    await using events = meridian.changes({
      from: from === beginning ? "start" : (from ?? options.token),
      prefix,
      cluster,
      snapshots,
      ownOnly: options.ownOnly === true,
      consumer: `meridian changes, process ${process.pid}`,
      signal: limit.signal,
    });
    limit.beginAt(events.ready);
    let noted = "";
    for await (const event of events) {
      const { omitted } = events;
      const zones = omitted.join(", ");
      if (zones !== noted && output === "text")
        note(`the stream omits ${zones || "no zone any more"}`);
      noted = zones;
      if (event.kind === "bookmark" && options.bookmarks !== true) continue;
      await show(event, omitted, options);
      // With `--once`, the initial snapshot counts as one event so that it can be exported.
      const isWhole = event.kind === "snapshot-end" && options.once === true;
      if ((event.kind === "transaction" || isWhole) && limit.tell()) break;
    }
  });
  limit.end();
  return exitCodes.ok;
}

async function show(
  event: ChangesEvent,
  omitted: readonly string[],
  options: ChangesOptions,
): Promise<void> {
  if (options.output === "json") {
    return await printJson({ ...jsonOf(event, options), ...(omitted.length > 0 && { omitted }) });
  }
  if (event.kind === "transaction" && event.isCopy) {
    note(`${event.origin} was copied anew: these differences replace its transactions`);
  }
  await print(textOf(event, options));
}

function jsonOf(event: ChangesEvent, options: ChangesOptions): object {
  const { kind } = event;
  const told = (node: NodeChange): object => changeJson(node, options);
  switch (event.kind) {
    case "snapshot":
      return { kind, reason: event.reason };
    case "snapshot-part":
      return { kind, nodes: event.nodes.map(told) };
    case "snapshot-end":
      return { kind, position: event.position, token: event.token };
    case "transaction": {
      const { position, timeMs, token, isCopy } = event;
      return {
        kind,
        position,
        timeMs,
        changes: event.changes.map(told),
        token,
        ...(isCopy && { isCopy }),
      };
    }
    case "bookmark": {
      const { position, token } = event;
      return { kind, position, ages: Object.fromEntries(event.ages), token };
    }
  }
}

function changeJson({ kind, path, data, stat }: NodeChange, { withData }: ChangesOptions): object {
  return {
    kind,
    path,
    ...(withData === true && data !== undefined ? encodeData(data) : {}),
    ...(stat === undefined ? {} : { stat: statJson(stat) }),
  };
}

/** Formats one line per change. A transaction's token is valid only after its last change. */
function textOf(event: ChangesEvent, options: ChangesOptions): string {
  const mark = options.withToken === true ? ` token ${event.token}` : "";
  switch (event.kind) {
    case "snapshot":
      return `snapshot begins (${event.reason}): discard all earlier state\n`;
    case "snapshot-part":
      return event.nodes.map((node) => `${lineOf("snapshot", node, options)}\n`).join("");
    case "snapshot-end":
      return `snapshot ends at ${placeOf(event.position)}${mark}\n`;
    case "transaction": {
      const place = placeOf(event.position);
      return `${event.changes.map((node) => lineOf(place, node, options)).join("\n")}${mark}\n`;
    }
    case "bookmark":
      return `bookmark at ${placeOf(event.position)}${mark}\n`;
  }
}

function lineOf(place: string, change: NodeChange, { withData }: ChangesOptions): string {
  const { kind, path, data, stat } = change;
  const version = stat === undefined || kind === "deleted" ? "" : ` version ${stat.version}`;
  const hasData = withData === true && data !== undefined;
  const content = hasData ? ` ${dataText(data)}` : "";
  return line`${place} ${kind.padEnd(8)} ${path}${version}${content}`;
}

function placeOf({ cluster, index }: Position): string {
  return `${cluster}@${index}`;
}
