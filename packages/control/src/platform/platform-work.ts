import {
  type AuditedCaller,
  encodeRefusal,
  inStep,
  isPassing,
  type Pipeline,
  type Refusal,
  refuseVerb,
} from "@meridian/serving";
import type { StoreHandlers } from "@meridian/transport";
import { zonesPath } from "@meridian/tree";
import { type Encodable, type IRequest, type IResponse, MeridianError } from "@meridian/wire";
import { InterruptedDeletions } from "../migrations/interrupted-deletions.ts";
import { storeHandlers } from "../stores/store-handlers.ts";
import { StoreReconciler } from "../stores/store-reconciler.ts";
import type { PlatformContext } from "./platform-context.ts";
import { RegionChanges } from "./region-changes.ts";
import { RegionsAsked } from "./regions-asked.ts";
import { ResidencySwaps } from "./residency-swaps.ts";
import { Tables } from "./tables.ts";
import { ZoneMoves } from "./zone-moves.ts";
import { GroupChanges } from "./group-changes.ts";
import { MoveCopies } from "./move-copies.ts";

/** The dependencies of `PlatformWork`. */
export interface PlatformWorkOptions extends Omit<PlatformContext, "tables" | "asking"> {
  readonly pipeline: Pipeline;
}

const lookPeriodMs = 500;
/** Fraction of a caller's deadline that the work may use. The rest is reserved for the response. */
const workShare = 0.8;

/** Moves zones, and changes clusters and stores. The cluster with the tables drives this work. */
export class PlatformWork {
  readonly #context: PlatformContext;
  readonly #pipeline: Pipeline;
  readonly #moves: ZoneMoves;
  readonly #regions: RegionChanges;
  readonly #groups: GroupChanges;
  readonly stores: StoreHandlers;
  /** Stops the periodic work. */
  readonly stop: () => void;

  constructor({ member, pipeline, clock, log, topology, others }: PlatformWorkOptions) {
    const tables = new Tables(member, pipeline, clock);
    const asking = (way = others) => new RegionsAsked(way, () => tables.position, clock);
    this.#context = { member, tables, clock, log, topology, others, asking };
    this.#pipeline = pipeline;
    this.#moves = new ZoneMoves(this.#context);
    this.#regions = new RegionChanges(this.#context);
    this.#groups = new GroupChanges(this.#context);
    const copies = new MoveCopies(this.#context);
    const swaps = new ResidencySwaps(this.#context);
    const reconciler = new StoreReconciler(this.#context);
    const deletions = new InterruptedDeletions(this.#context);
    this.stores = storeHandlers(this.#context, pipeline, reconciler);
    this.stop = inStep(clock, lookPeriodMs, () => {
      if (member.leader !== member.place.node || this.#refuseElsewhere() !== undefined) return;
      member.tableWriter?.look();
      this.#moves.look();
      deletions.look();
      reconciler.look();
      swaps.look();
      this.#regions.look();
      if (!member.tree.holding.isGroup) return;
      this.#groups.look();
      copies.look();
    });
  }

  /** Handles a request to move a zone or change a region. */
  async answer(
    request: IRequest,
    caller: AuditedCaller,
    deadlineAtMs: number,
  ): Promise<Encodable<IResponse>> {
    const { member, tables, clock } = this.#context;
    const untilMs = clock.nowMs() + workShare * (deadlineAtMs - clock.nowMs());
    const { moveZone, changeRegion } = request;
    try {
      await tables.sync();
      const refusal = this.#refuseElsewhere() ?? (await this.#refuseCaller(request, caller));
      if (refusal !== undefined) return { error: encodeRefusal(refusal) };
      const changes = changeRegion?.isGroup === true ? this.#groups : this.#regions;
      const platform = moveZone
        ? await this.#moves.answer(moveZone, caller, untilMs)
        : { region: changeRegion && (await changes.answer(changeRegion, caller)) };
      return { index: member.tree.appliedIndex, platform };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const failure = error.toWire();
      return isPassing(error) ? { error: failure } : { platform: { failure } };
    }
  }

  #refuseElsewhere(): Refusal | undefined {
    const { tree, place } = this.#context.member;
    const { cluster: hint = "" } = tree.ownership(zonesPath);
    if (hint === place.cluster) return undefined;
    return {
      code: "MOVED",
      message: `the zone table is stored in ${hint}, not in ${place.cluster}`,
      hint,
    };
  }

  /**
   * Authorizes a caller. Operations need write access to the zone table; a dry run of a move needs
   * only read access.
   */
  async #refuseCaller({ moveZone }: IRequest, caller: AuditedCaller): Promise<Refusal | undefined> {
    const { tree, tableWriter } = this.#context.member;
    const refusal =
      refuseVerb(tree, caller.identities, "admin", zonesPath) ??
      (await tableWriter?.closedRoots.refuse(caller.identities, zonesPath));
    if (refusal === undefined) return undefined;
    const paths = moveZone?.dryRun === true ? [zonesPath, moveZone.prefix] : [];
    const isRead =
      paths.length > 0 && paths.every((at) => !refuseVerb(tree, caller.identities, "read", at));
    if (isRead) return undefined;
    const reason = moveZone && `zone ${moveZone.prefix}: ${moveZone.lost ? "takeover" : "move"}`;
    this.#pipeline.audit?.refuse(caller, "set", zonesPath, reason);
    return refusal;
  }
}
