import type { Change, Position, Transaction, Tree } from "@meridian/tree";
import type { Sighting } from "../access/visibility.ts";
import type { Refusal } from "../refusal.ts";
import type { ResumeFilter } from "./resume-filter.ts";
import type { WatchAccess } from "./watch-access.ts";
import {
  type ChangeChoice,
  eventsOf,
  positionOf,
  reachedBy,
  type WatchSubject,
} from "./watch-events.ts";
import { WatchReport } from "./watch-report.ts";
import { isHeldBack } from "./watch-span.ts";

/** Receives the reports of watches. */
export interface WatchSink {
  /** Decides what the caller may see. */
  readonly access: WatchAccess;
  deliver(watch: RegisteredWatch, report: WatchReport): void;
  /** Ends a watch, and reports the reason to the caller. */
  fail(watch: RegisteredWatch, refusal: Refusal): void;
}

/** A watch and the receiver of its reports. */
export interface RegisteredWatch extends WatchSubject {
  /** Id of the request that opened the watch. */
  readonly id: number;
  readonly sink: WatchSink;
  /** How the watch treats hidden znodes: one of `HiddenNodes`. */
  readonly hidden: number;
  /** See `isUnresumable` in the watch request. */
  readonly isUnresumable: boolean;
  /**
   * Filters out events that a resumed watch has already seen on another node, until this node
   * catches up with the watcher. Undefined if every event is new to the watcher.
   */
  seen: ResumeFilter | undefined;
  /** The heap that the watch takes. */
  readonly bytes: number;
  /** The watch's index in the group of watches that share its reports. */
  place: number;
}

/**
 * Builds a transaction's report for all watches on a subject; undefined if it has no events for
 * them.
 */
export function reportOf(
  subject: WatchSubject,
  transaction: Transaction,
  tree: Tree,
  choice: ChangeChoice = {},
  backTo: readonly Position[] = [],
): WatchReport | undefined {
  const events = eventsOf(subject, transaction, choice);
  if (events.length === 0) return undefined;
  const reached = isHeldBack(subject, transaction.origin, tree) ? [] : reachedBy(transaction, tree);
  const others = backTo.filter(({ cluster }) => reached.every((at) => at.cluster !== cluster));
  return WatchReport.ofEvents(events, positionOf(transaction), [...reached, ...others]);
}

/**
 * Builds a transaction's report for a watch that may have seen the transaction on another node;
 * undefined if nothing in it is new. `skips` means that the transaction includes znodes that the
 * caller may not see. See `ChangeChoice` for `places`.
 */
export function newsOf(
  watch: RegisteredWatch,
  transaction: Transaction,
  tree: Tree,
  skips: boolean,
  places?: readonly number[],
): WatchReport | undefined {
  const { seen, sink } = watch;
  const isHidden = skips ? (node: Sighting) => sink.access.hides(watch, node) : undefined;
  if (seen === undefined) return reportOf(watch, transaction, tree, { places, isHidden });
  const news = seen.newsOf(transaction, tree);
  const back = news === undefined ? [] : seen.backTo(news.changes);
  const maybeSeen = (change: Change): boolean => seen.maybeSeen(change, transaction, tree);
  const report = news && reportOf(watch, news, tree, { isHidden, maybeSeen }, back);
  seen.pass(transaction, news?.changes ?? [], report !== undefined, tree);
  return report;
}
