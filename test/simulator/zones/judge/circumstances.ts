import type { ZoneSettings } from "@meridian/client";
import type { Call, History, Plot, Round, Span } from "../history.ts";
import { covers, entryAt, policyOf, zoneAt } from "../policy.ts";
import { mayHaveApplied, tablesDuring } from "./settings.ts";

/** How long before the loss of a home its writes may not have reached another region. */
export const lagMs = 500;

/** A plot's calls, and what weakens the promises to them: faults, takeovers and its own policy. */
export class Circumstances {
  readonly plot: Plot;
  readonly calls: readonly Call[];
  /** The times at which a lost home's answers may not last, and that home. */
  readonly takeovers: readonly (Span & { readonly lost: string })[];
  readonly #policies: ReadonlyMap<Round, readonly ZoneSettings[]>;
  readonly #rounds: readonly Round[];

  constructor({ rounds, calls }: History, plot: Plot) {
    const { root } = plot;
    this.plot = plot;
    this.calls = calls.filter((call) => call.root === root);
    this.#rounds = rounds;
    this.#policies = new Map(
      rounds.map((round) => [round, tablesDuring(round).map((it) => policyOf(zoneAt(it, root)))]),
    );
    this.takeovers = rounds.flatMap((round) => {
      const { changes, fault } = round;
      return changes.filter(mayHaveApplied).flatMap((change) => {
        if (change.way !== "takeover" || fault === undefined) return [];
        const isTaken =
          covers(change.prefix, root) &&
          tablesDuring(round).some((it) => covers(entryAt(it, root).prefix, change.prefix));
        return isTaken ? { fromMs: fault.fromMs - lagMs, toMs: fault.toMs, lost: change.lost } : [];
      });
    });
  }

  /** The successful calls with one of the verbs. */
  done(...verbs: readonly Call["verb"][]): readonly Call[] {
    return this.calls.filter(({ verb, outcome }) => outcome === "ok" && verbs.includes(verb));
  }

  /** Whether the plot may have had such a policy at some time in a span. */
  mayBe(span: Span, holds: (policy: ZoneSettings) => boolean): boolean {
    return this.#rounds.some((it) => overlap(it, span) && this.#policies.get(it)?.some(holds));
  }

  mayBeEventual(span: Span): boolean {
    return this.mayBe(span, ({ consistency }) => consistency === "eventual");
  }

  hasFault({ fromMs, toMs }: Span): boolean {
    // A fault also hits what is still on its way to the mirrors.
    const span = { fromMs, toMs: toMs + lagMs };
    return this.#rounds.some(({ fault }) => fault !== undefined && overlap(fault, span));
  }

  /** Whether a home that was then taken over may have answered a call. */
  isAtLostHome(call: Call): boolean {
    return this.takeovers.some((it) => overlap(it, call) && (call.cluster ?? it.lost) === it.lost);
  }

  /**
   * Whether a fault may hide that a home from which the plot was taken is back. A token names no
   * zone, so its position there then counts as lost.
   */
  isLostAgain(call: Call): boolean {
    return this.takeovers.some(({ toMs }) => toMs < call.fromMs) && this.hasFault(call);
  }

  /** Whether a fault may have sent a write to a region that merges it later. */
  mayConflict(call: Call): boolean {
    return this.hasFault(call) && this.mayBe(call, ({ conflict }) => conflict !== undefined);
  }

  /** Whether a write must last, may last, or must have had no effect. */
  fateOf(call: Call): "sure" | "open" | "failed" {
    if (call.outcome !== "ok") return call.outcome === "UNKNOWN" ? "open" : "failed";
    const isUnacked = call.mode === "ephemeral" || this.mayBe(call, ({ acks }) => acks === "async");
    if (isUnacked && this.isAtLostHome(call)) return "open";
    // A counter's additions merge without loss in an eventual zone.
    if (call.verb === "add" && this.mayBeEventual(call)) return "sure";
    return this.mayConflict(call) ? "open" : "sure";
  }
}

function overlap(a: Span, b: Span): boolean {
  return a.fromMs < b.toMs && b.fromMs <= a.toMs;
}
