import type { Transaction, Tree } from "@meridian/tree";
import { EventKind, HiddenNodes, type IWatch, WatchKind } from "@meridian/wire";
import type { AuditedCaller, CallAudit } from "../access/call-audit.ts";
import { refuseOutdated } from "../access/outdated-rules.ts";
import {
  type Aspect,
  hiddenBy,
  type Reader,
  refuseHidden,
  refuseIncomplete,
  refusePast,
  type Sighting,
} from "../access/visibility.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { omittedZones, refuseOmitting } from "./omitted-zones.ts";
import { kindFor, type WatchSubject } from "./watch-events.ts";
import type { WatchReport } from "./watch-report.ts";

/** A watch, and its policy for hidden znodes. */
type GuardedWatch = WatchSubject & Pick<IWatch, "hidden">;

/** Applies the visibility rule to the watches of one caller, and audits denials. */
export class WatchAccess {
  readonly #source: { readonly member: ServingNode; readonly audit: CallAudit | undefined };
  readonly #caller: Reader & AuditedCaller;
  /** The zones that watches have omitted, and whether a report has named them all. */
  #omitted: WeakMap<WatchSubject, { zones: readonly string[]; isTold: boolean }> | undefined;

  constructor(
    source: { readonly member: ServingNode; readonly audit: CallAudit | undefined },
    caller: Reader & AuditedCaller,
  ) {
    this.#source = source;
    this.#caller = caller;
  }

  /** Returns a refusal if a watch may not be opened. The pipeline audits it with the request. */
  refuse(watch: GuardedWatch): Refusal | undefined {
    const outdated = refuseOutdated(this.#source.member, this.#caller.identities);
    const refusal = outdated ?? this.#refuseOwn(watch, watch);
    if (refusal !== undefined || watch.hidden !== HiddenNodes.REFUSE) return refusal;
    return refuseOmitting(
      watch.path,
      omittedZones(this.#source.member, this.#caller.region, watch),
    );
  }

  /** Returns a refusal if a watch may no longer stay open. */
  revoke(watch: GuardedWatch): Refusal | undefined {
    this.noteOmitted(watch);
    return this.#audited(watch, this.refuse(watch));
  }

  /** Records the zones that an open watch omits under the present zone table. */
  noteOmitted(watch: WatchSubject): void {
    const now = omittedZones(this.#source.member, this.#caller.region, watch);
    if (now.length === 0) return;
    this.#omitted ??= new WeakMap();
    const zones = [...new Set(now.concat(this.#omitted.get(watch)?.zones ?? []))];
    this.#omitted.set(watch, { zones, isTold: false });
  }

  /** Names a watch's omitted zones in a report. Later reports of events stay shared. */
  marked(watch: WatchSubject, report: WatchReport): WatchReport {
    const omitted = this.#omitted?.get(watch);
    if (omitted === undefined || (omitted.isTold && report.hasEvents)) return report;
    const marked = report.omitting(omitted.zones);
    omitted.isTold = marked.refusal === undefined;
    return omitted.isTold ? marked : report;
  }

  /** Whether a znode is hidden from a watch. */
  hides(watch: GuardedWatch, node: Sighting): boolean {
    return hiddenBy(this.#tree, this.#caller, this.#aspectOf(watch), node) !== undefined;
  }

  /**
   * Returns whether a transaction has events that a watch skips, or else a refusal that ends the
   * watch.
   */
  screen(watch: GuardedWatch, transaction: Transaction): boolean | Refusal {
    let skips = false;
    for (const change of transaction.changes) {
      const kind = kindFor(watch, change);
      // A new ACL on the watched znode matters even if it triggers no event.
      if (kind === undefined && change.path !== watch.path) continue;
      const node = kind === EventKind.CHILDREN ? watch : change;
      if (!this.hides(watch, node)) {
        const past = refusePast(this.#tree, this.#caller, [change], transaction.timeMs);
        if (past !== undefined) return past;
        continue;
      }
      const refusal =
        node.path === watch.path ? this.#refuseOwn(watch, node) : this.#refuseBelow(watch, node);
      if (refusal !== undefined) return this.#audited(watch, refusal);
      skips = true;
    }
    return skips;
  }

  get #tree(): Tree {
    return this.#source.member.tree;
  }

  #refuseOwn(watch: GuardedWatch, node: Sighting): Refusal | undefined {
    const reader = watch.hidden === HiddenNodes.SKIP ? this.#exempt() : this.#caller;
    const refusal = refuseHidden(this.#tree, reader, this.#aspectOf(watch), node);
    if (refusal !== undefined || watch.hidden !== HiddenNodes.SKIP) return refusal;
    // ZooKeeper's protocol cannot name the zones that a watch omits.
    return refuseOmitting(watch.path, omittedZones(this.#source.member, reader.region, watch));
  }

  #refuseBelow(watch: GuardedWatch, { path }: Sighting): Refusal | undefined {
    if (watch.hidden !== HiddenNodes.REFUSE) return undefined;
    const cause = hiddenBy(this.#tree, this.#caller, "events", { path });
    if (cause === "secret") return undefined;
    // A residency refusal names the zone, not the znode.
    const outside = refuseHidden(this.#tree, this.#caller, "position", { path });
    return outside ?? refuseIncomplete(watch.path, cause);
  }

  #exempt(): Reader {
    const { identities, region } = this.#caller;
    return { identities, region, isExempt: true };
  }

  /** A children-only watch needs permission to list the children, or to read their parent. */
  #aspectOf({ kind, path }: WatchSubject): Aspect {
    if (kind !== WatchKind.CHILD) return "events";
    const mayList = this.#tree.rules?.permits(this.#caller.identities, "list", path);
    return mayList === true ? "childEvents" : "events";
  }

  #audited<T extends Refusal | undefined>({ path }: WatchSubject, refusal: T): T {
    if (refusal?.code === "PERMISSION_DENIED") {
      this.#source.audit?.refuse(this.#caller, "watch", path);
    }
    return refusal;
  }
}
