import type { SourceOptions } from "@meridian/connectors/address";
import { counted, durationText } from "@meridian/input";
import { followSource, moveOf } from "@meridian/migrate";
import { backendOf } from "@meridian/migrate/backends";

import { accessTo } from "../connection/fleet-access.ts";
import { interruption } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { printJson } from "../output/print.ts";
import { followBackend } from "./backend-follow.ts";
import { omissionNotes } from "./omission-notes.ts";
import { StatusLine } from "./status-line.ts";

/** Options for `meridian migrate follow`. */
export interface FollowOptions extends DataOptions, SourceOptions {
  /** Overwrites changes that other clients made in the target. */
  readonly overwrite?: true;
}

/** Lag at which the copy is reported as behind. */
const lateMs = 2_000;
/** Interval between progress lines in JSON output. */
const tellMs = 10_000;

/** `meridian migrate follow`: copies a source, then replicates its changes until interrupted. */
export async function follow(
  address: string,
  path: string | undefined,
  options: FollowOptions,
): Promise<ExitCode> {
  const stop = new AbortController();
  void interruption().then(() => stop.abort());
  const isJson = options.output === "json";
  using line = new StatusLine(!isJson && process.stderr.isTTY);
  let kept = 0;
  await withMeridian(options, async (meridian) => {
    const backend = await backendOf(meridian, { address, path }, accessTo(options));
    const move = moveOf(meridian, address, backend?.root ?? path, options, line.showRead);
    if (backend !== undefined) {
      const report = { options, line, signal: stop.signal, tellMs };
      kept = await followBackend(meridian, move, backend, report);
      return;
    }
    let toldMs = 0;
    let currentMs = Date.now();
    const listener = {
      async onApplied({ kind }: { readonly kind: string }, mirror: Counts, written: number) {
        kept = mirror.kept.size;
        if (kind !== "changes") currentMs = Date.now();
        const behindMs = Date.now() - currentMs;
        const counts = { nodes: mirror.wanted.size, written: mirror.written, kept };
        const state = { to: move.to, ...counts, behindMs };
        if (kind === "whole") {
          line.note(`all ${state.nodes} znodes are in ${move.to}; ${written} were written`);
          line.note("replicating changes until interrupted");
        }
        const age = behindMs < lateMs ? "up to date" : `${durationText(behindMs)} behind`;
        line.show(`${counted(counts.nodes, "znode")}, ${counts.written} written; ${age}`);
        if (isJson && (kind === "whole" || Date.now() - toldMs > tellMs)) {
          toldMs = Date.now();
          await printJson({ event: kind === "whole" ? "copied" : "following", ...state });
        }
        return false;
      },
      onOmissions: omissionNotes((text) => line.note(text)),
      onKept: (at: string, reason: string) => line.note(`${at} ${reason}`),
      onStrays: (text: string) => line.note(text),
      onAway: (reason: string) => line.note(`${reason}; retrying`),
    };
    await followSource(meridian, move, listener, stop.signal);
  });
  return kept === 0 ? exitCodes.ok : exitCodes.partial;
}

interface Counts {
  readonly kept: { readonly size: number };
  readonly wanted: { readonly size: number };
  readonly written: number;
}
