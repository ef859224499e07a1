import type { Meridian, WatchEvent, WatchOptions as ClientWatchOptions } from "@meridian/client";
import { hasCode, line } from "@meridian/input";

import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { EventLimit } from "./event-limit.ts";
import { dataText, encodeData, statJson } from "./format.ts";
import type { WatchOptions } from "./options.ts";
import { withMeridian } from "./session.ts";

/**
 * `meridian watch`: prints one line per event until interrupted. Passing an event's token resumes
 * the watch after that event.
 */
export async function watch(path: string, options: WatchOptions): Promise<ExitCode> {
  const { consistency, token, from = token, withData = false, output } = options;
  using limit = new EventLimit(options);
  await withMeridian(options, async (meridian) => {
    if (from === undefined) await refuseWildcard(meridian, path);
    for (let place: string | undefined = from; ;) {
      const wanted = { ...reportedBy(options), withData, consistency, signal: limit.signal };
      await using events = meridian.watch(path, { ...wanted, from: place, onOmitted });
      limit.beginAt(events.ready);
      try {
        for await (const event of events) {
          if (event.maybeSeen && output !== "json")
            note(`the next event of ${event.path} may be a repeat, or older than the last`);
          await (output === "json"
            ? printJson(jsonOf(event, withData))
            : print(textOf(event, options)));
          if (limit.tell()) return;
        }
        return;
      } catch (error) {
        // The consumer of stdout is slow. Resume from the last token, so no event is lost.
        if (!hasCode(error, "OVERLOADED") || events.token === "") throw error;
        place = events.token;
      }
    }
  });
  limit.end();
  return exitCodes.ok;
}

/** A znode may have a `*` in its name. Without such a znode, the watch would be silent for ever. */
async function refuseWildcard(meridian: Meridian, path: string): Promise<void> {
  if (!path.includes("*") || (await meridian.exists(path)).exists) return;
  const { unmatchedPath } = await import("@meridian/tree");
  throw usageError(unmatchedPath(path, { templates: false }) ?? path);
}

function onOmitted(zone: string): void {
  note(`${zone} is omitted because of its residency: watch it from a permitted region`);
}

function reportedBy({ kind, depth }: WatchOptions): Pick<ClientWatchOptions, "kind" | "recursive"> {
  return kind === undefined ? { recursive: depth !== "self" } : { kind };
}

function jsonOf(event: WatchEvent, withData: boolean): object {
  const { kind, path, data, stat, position, token } = event;
  return {
    kind,
    path,
    ...(withData && data !== undefined ? encodeData(data) : {}),
    ...(stat === undefined ? {} : { stat: statJson(stat) }),
    position,
    token,
    ...(event.maybeSeen ? { maybeSeen: true } : {}),
  };
}

function textOf(event: WatchEvent, { withData, withToken }: WatchOptions): string {
  const { kind, path, data, stat } = event;
  const version = stat === undefined ? "" : ` version ${stat.version}`;
  const hasData = withData === true && data !== undefined;
  const content = hasData ? ` ${dataText(data)}` : "";
  const mark = withToken === true ? ` token ${event.token}` : "";
  return line`${kind.padEnd(8)} ${path}${version}${content}${mark}\n`;
}
