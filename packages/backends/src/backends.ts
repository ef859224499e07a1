import { type Log, sleep, encodeCommand } from "@meridian/serving";
import type { Applied } from "@meridian/tree";
import {
  type Encodable,
  type IBackendAge,
  type IBackendStatus,
  type IChangeAuthorityRequest,
  type IChangeAuthorityResponse,
  MeridianError,
} from "@meridian/wire";
import { farewell, nextEpoch, recording, storedRecord } from "./authority/authority-record.ts";
import { Root } from "./authority/root.ts";
import { Gate } from "./gate/gate.ts";
import { type LeadingMember, RegionLog } from "./region-log.ts";
import { type FailoverPolicy, ownStore, type RootPlan } from "./root-plan.ts";

/** Options for `Backends`. */
export interface BackendsOptions {
  readonly member: LeadingMember;
  readonly plans: readonly RootPlan[];
  readonly policy: FailoverPolicy;
  readonly log: Log;
  readonly random: () => number;
}

const retryMs = 100;

/** Runs a region's backends on its leader, for one term. */
export class Backends {
  readonly gate: Gate;
  readonly #regionLog: RegionLog;
  readonly #roots: readonly Root[];
  readonly #log: Log;
  #isStopped = false;

  constructor({ member, plans, ...options }: BackendsOptions) {
    const regionLog = new RegionLog(member);
    const gate = new Gate(regionLog, () => this.#roots);
    this.#regionLog = regionLog;
    this.gate = gate;
    this.#roots = plans.map((plan) => new Root({ ...options, plan, regionLog, gate }));
    this.#log = options.log;
    for (const { root } of regionLog.tree.authorities.all) {
      // The records of gaps and renewals are not named by a path.
      const isDropped = root.startsWith("/") && !plans.some(({ name }) => name === root);
      if (isDropped) void this.#takeOver(root);
    }
  }

  get term(): number {
    return this.#regionLog.member.term;
  }

  get status(): readonly Encodable<IBackendStatus>[] {
    return this.#roots.flatMap((root) => root.status);
  }

  /** How far the tree may lag behind each backend that is an authority. */
  agesAt(nowMs: number): readonly IBackendAge[] {
    return this.#roots.flatMap((root) => root.agesAt(nowMs));
  }

  /**
   * Records an operator's request to change an authority.
   * @throws {MeridianError} BAD_ARGUMENTS unless the request names exactly one root; otherwise the
   * same errors as `Root.ask`.
   */
  async change(request: IChangeAuthorityRequest): Promise<Encodable<IChangeAuthorityResponse>> {
    const { to, hold } = request;
    const root = this.#rootOf(request);
    if (hold !== "" && hold !== "hold" && hold !== "release") {
      throw new MeridianError("BAD_ARGUMENTS", `expected hold or release, found "${hold}"`);
    }
    await root.ask(to === "" ? undefined : to, hold === "" ? undefined : hold === "hold");
    return { root: root.plan.name, backends: root.plan.backends.map(({ name }) => name) };
  }

  onApplied(index: number, applied: Applied): void {
    const author = this.#regionLog.onApplied(index, applied);
    for (const root of this.#roots) root.onApplied(applied, author);
  }

  onTurnEnd(): void {
    this.#regionLog.onTurnEnd();
  }

  tick(ms: number): void {
    for (const root of this.#roots) root.tick(ms);
    this.gate.release();
  }

  stop(): void {
    this.#isStopped = true;
    for (const root of this.#roots) root.stop();
    this.#regionLog.stop();
  }

  #rootOf({ root, to }: IChangeAuthorityRequest): Root {
    const { cluster } = this.#regionLog.member;
    const names = this.#roots.map(({ plan }) => plan.name);
    const named = this.#roots.filter(({ plan }) => root === "" || plan.name === root);
    const [only, ...others] = named.filter(({ plan }) => {
      return to === "" || to === ownStore || plan.order.includes(to);
    });
    if (only !== undefined && others.length === 0) return only;
    const stores = [...new Set([...named.flatMap(({ plan }) => plan.order), ownStore])];
    const fault =
      names.length === 0
        ? `${cluster} has no backend: see \`backend\` in the configuration`
        : named.length > 0 && only === undefined
          ? `"${to}" is not a backend of ${cluster}: specify one of ${stores.join(", ")}`
          : `specify one of the roots of ${cluster}: ${names.join(", ")}`;
    throw new MeridianError("BAD_ARGUMENTS", fault);
  }

  /**
   * Makes the region's log the authority for a root whose backends were removed from the
   * configuration, and leaves a node that keeps `import` from bringing their old data back.
   */
  async #takeOver(root: string): Promise<void> {
    const regionLog = this.#regionLog;
    const { member } = regionLog;
    const record = storedRecord(regionLog.tree, root);
    const isNewEpoch = record?.authority !== ownStore;
    if (record === undefined || (!isNewEpoch && record.mounted === undefined)) return;
    const next = isNewEpoch ? nextEpoch(regionLog, root, record, ownStore, false) : record;
    const commands = [
      recording(regionLog, root, { ...next, mounted: undefined }, isNewEpoch),
      ...farewell(regionLog, record),
    ].map((command) => encodeCommand(command));
    while (member.propose(commands) === undefined) {
      await sleep(member.clock, retryMs);
      if (this.#isStopped) return;
    }
    if (isNewEpoch)
      this.#log.warn({ root }, `switching the primary backend for ${root} to ${ownStore}`);
  }
}
