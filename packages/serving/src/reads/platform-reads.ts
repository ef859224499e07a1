import { type Tree, zonesPath } from "@meridian/tree";
import { Consistency, type IChildren } from "@meridian/wire";
import { type Reader, refuseHidden, refuseVerb } from "../access/visibility.ts";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { listLosses } from "./concurrent-values.ts";
import { listReceipts } from "./receipts.ts";
import { readAtTemplate } from "./template-children.ts";
import { readZoneDigest, refuseUnmerged, whenCounted } from "./zone-digest.ts";
import { checkZones, listViolations } from "./zone-fit.ts";
import type { Refusal } from "../refusal.ts";
import { grantLeases } from "../settlement/read-leases.ts";
import { type OpenRead, pathOf, refuse, unconfirmed } from "./open-read.ts";
import type { ReadPositions } from "./read-positions.ts";

/**
 * Serves the requests that read no node's data, and that other nodes and operators send: reports,
 * digests, read leases, and the work on zones and regions.
 */
export class PlatformReads {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  readonly #positions: ReadPositions;

  constructor(member: ServingNode, clock: Clock, positions: ReadPositions) {
    this.#member = member;
    this.#clock = clock;
    this.#positions = positions;
  }

  /** Serves the requests of other nodes that name no path, and refuses a malformed one. */
  withoutPath(open: OpenRead, fault: string): void {
    const { request, respond } = open;
    if (request.readRate !== undefined) this.#tellRate(open);
    else if (request.leaseZones !== undefined) this.#lease(open, request.leaseZones.region);
    else if (request.children?.atTemplate) this.#tellNames(open, request.children);
    else refuse(request, respond, { code: "BAD_PATH", message: fault });
  }

  #tellNames(open: OpenRead, asked: IChildren): void {
    const { request, reader, deadlineAtMs, respond } = open;
    const answer = (late: Refusal | undefined): void => {
      if (late !== undefined) refuse(request, respond, late);
      else respond({ id: request.id, ...readAtTemplate(this.#member.tree, reader, asked) });
    };
    this.#member.barrier(deadlineAtMs, (passed) => {
      if (passed) this.#positions.wait(request.after, () => true, open, answer);
      else answer(unconfirmed(this.#member));
    });
  }

  #tellRate({ request, respond }: OpenRead): void {
    const { readRate: count } = this.#member;
    if (count === undefined) refuse(request, respond, unconfirmed(this.#member));
    else respond({ id: request.id, count: { count: Math.ceil(count) } });
  }

  #lease({ request, reader, deadlineAtMs, respond }: OpenRead, region: string): void {
    const grant = (isLed: boolean): void => {
      const { tree } = this.#member;
      const refusal = isLed ? refuseZoneWork(tree, reader) : unconfirmed(this.#member);
      if (refusal !== undefined) return refuse(request, respond, refusal);
      const zoneLeases = { leases: grantLeases(tree, region) };
      respond({ id: request.id, index: tree.appliedIndex, zoneLeases });
    };
    if (this.#member.serving) this.#member.barrier(deadlineAtMs, grant);
    else grant(false);
  }

  /** Passes a request to move a zone or to change a region to `PlatformWork`. */
  work({ request, reader, deadlineAtMs, respond }: OpenRead): void {
    const { work, place } = this.#member;
    if (work === undefined) {
      const message = `${place.node} does not store the zone table`;
      return refuse(request, respond, { code: "MOVED", message });
    }
    void work
      .answer(request, { address: "", ...reader }, deadlineAtMs)
      .then((response) => respond({ id: request.id, ...response }));
  }

  /** Serves a linearizable read of state that exists only in regions, or validates a zone table. */
  report({ request, reader, deadlineAtMs, respond }: OpenRead): void {
    const { place } = this.#member;
    const { id, losses, receipts, fitZones } = request;
    const isServed = place.tier === "edge" ? fitZones?.everywhere : fitZones;
    if (place.tier !== "regional" && !isServed) {
      const message =
        `${place.node} is not in a regional cluster: ` + "send this request to a regional node";
      return refuse(request, respond, { code: "UNSUPPORTED", message });
    }
    this.#member.barrier(deadlineAtMs, (passed) => {
      const { tree } = this.#member;
      const refusal = passed ? fitZones && refuseZoneWork(tree, reader) : unconfirmed(this.#member);
      if (refusal !== undefined) return refuse(request, respond, refusal);
      if (fitZones?.everywhere === true) {
        const checked = checkZones(this.#member, fitZones.table, reader);
        void checked.then((answer) => respond({ id, ...answer }));
        return;
      }
      const report =
        (fitZones && listViolations(this.#member, fitZones)) ??
        (receipts && listReceipts(tree, receipts, reader)) ??
        (losses && listLosses(tree, losses, reader));
      respond({ id, index: tree.appliedIndex, consistency: Consistency.REGIONAL, ...report });
    });
  }

  /**
   * Computes the digest of this cluster's copy of a zone, once the requested positions are reached.
   */
  digest({ request, reader, deadlineAtMs, respond, isGone }: OpenRead): void {
    const member = this.#member;
    const path = pathOf(request);
    const answer = (late?: Refusal): void => {
      const refusal = late ?? refuseUnmerged(member, request.after);
      if (refusal !== undefined) return refuse(request, respond, refusal);
      respond({ id: request.id, ...readZoneDigest(member, path) });
    };
    const count = (late?: Refusal): void => {
      const refusal = late ?? refuseDigest(member.tree, reader, path);
      if (refusal === undefined) whenCounted(member, this.#clock, { path, deadlineAtMs }, answer);
      else answer(refusal);
    };
    member.barrier(deadlineAtMs, (passed) => {
      if (passed) this.#positions.wait(request.after, () => true, { deadlineAtMs, isGone }, count);
      else answer(unconfirmed(this.#member));
    });
  }
}

/** Validating a zone table requires the same permission as writing it. */
function refuseZoneWork(tree: Tree, { identities }: Reader): Refusal | undefined {
  return refuseVerb(tree, identities, "admin", zonesPath);
}

/**
 * A digest contains no names or data, so no ACL guards it. The caller must be allowed
 * either to move the zone, from any region, or to read it.
 */
function refuseDigest(tree: Tree, reader: Reader, path: string): Refusal | undefined {
  if (refuseZoneWork(tree, reader) === undefined) return undefined;
  return refuseHidden(tree, reader, "stat", { path: tree.ownership(path).zone.prefix });
}
