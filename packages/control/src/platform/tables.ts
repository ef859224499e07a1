import { utf8Bytes } from "@meridian/merge";
import {
  type AuditedCaller,
  type Clock,
  noLeader,
  type Pipeline,
  type Refusal,
  type ServingNode,
  stamped,
  storedEntries,
  type UnnumberedOutcome,
  withTable,
  zonesIn,
} from "@meridian/serving";
import {
  type NodeOperation,
  type Operation,
  type Position,
  type StoreRecord,
  storesPath,
  storesText,
  zonesPath,
} from "@meridian/tree";
import { MeridianError, type MeridianErrorCode } from "@meridian/wire";
import type { ZoneEntry } from "@meridian/zones";
import { refuseMisfit } from "../handover/misfit.ts";
import { tablePosition } from "./table-position.ts";

/** The new contents of tables, by path. Each is serialized as JSON. */
export type TableEdit = Readonly<Record<string, unknown>>;

/** The caller used for a node's internal operations. */
export const theNode: AuditedCaller = { identities: ["super:node"], address: "" };

/** Timeout for a read or a write in the node's own cluster. */
const clusterMaxMs = 5_000;
const attemptsMax = 16;
/** Errors after which the tables are reread to find out whether the write was applied. */
const raced = new Set<MeridianErrorCode>(["BAD_VERSION", "NODE_EXISTS", "UNKNOWN"]);

/** Reads and edits the tables below `/meridian`, on a member of the cluster that stores them. */
export class Tables {
  readonly #member: ServingNode;
  readonly #pipeline: Pipeline;
  readonly #clock: Clock;

  constructor(member: ServingNode, pipeline: Pipeline, clock: Clock) {
    this.#member = member;
    this.#pipeline = pipeline;
    this.#clock = clock;
  }

  /** This node's copy of the zone table. The tree accepts only valid tables. */
  get zones(): readonly ZoneEntry[] {
    return storedEntries(this.#member.tree);
  }

  /** The position that a cluster must reach to have the same zone table as this node. */
  get position(): Position {
    return tablePosition(this.#member);
  }

  /** Waits until this node has the current tables. */
  sync(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#member.barrier(this.#clock.nowMs() + clusterMaxMs, (passed) => {
        if (passed) resolve();
        else reject(errorOf(noLeader(this.#member)));
      });
    });
  }

  /**
   * Writes tables by compare-and-set, with the permissions of `caller`. `edit` reads this node's
   * tree, and is called again if the tree was stale. If `edit` returns undefined, nothing is
   * written.
   */
  async edit(caller: AuditedCaller, edit: () => TableEdit | undefined): Promise<void> {
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const tables = edit();
      if (tables === undefined) return;
      const refusal = await this.#write(caller, tables);
      if (refusal === undefined) return;
      if (!raced.has(refusal.code)) throw errorOf(refusal);
      await this.sync();
    }
    throw new MeridianError(
      "OVERLOADED",
      `${zonesPath} keeps changing because of concurrent writes: try again`,
    );
  }

  /**
   * Runs the checks that `edit` would meet, and writes nothing.
   * @throws {MeridianError} as `edit` would.
   */
  async check({ identities }: AuditedCaller, edit: () => TableEdit | undefined): Promise<void> {
    const tables = edit();
    if (tables === undefined) return;
    const { tree, tableWriter, place } = this.#member;
    const operation = this.#writeOf(tables);
    const zones = zonesIn(operation);
    const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, identities, operation };
    const refusal =
      this.#pipeline.writes.check(operation, { identities, region: place.region, isOwn: true }) ??
      tree.foresee(zones ? withTable(command, stamped(zones, tree.holding.zones)) : command);
    if (refusal !== undefined) throw errorOf(refusal);
    if (zones !== undefined && tableWriter !== undefined)
      refuseMisfit((await tableWriter.check.judge(zones, false)).misfits);
  }

  /** Applies one of the node's own commands in its cluster. @throws {MeridianError} */
  async submit(operation: Operation): Promise<void> {
    const refusal = this.#refusalOf(await this.#propose(theNode, operation));
    if (refusal !== undefined) throw errorOf(refusal);
  }

  #propose({ identities }: AuditedCaller, operation: Operation): Promise<UnnumberedOutcome> {
    const write = { operation, identities, region: this.#member.place.region, isOwn: true };
    return new Promise((done) => {
      this.#pipeline.writes.propose(write, this.#clock.nowMs() + clusterMaxMs, done);
    });
  }

  #writeOf(tables: TableEdit): Extract<Operation, { kind: "multi" }> {
    const { tree } = this.#member;
    const operations = Object.entries(tables).map(([path, table]): NodeOperation => {
      const isStores = path === storesPath;
      const data = utf8Bytes(isStores ? storesText(table as StoreRecord[]) : JSON.stringify(table));
      const version = tree.stat(path)?.version;
      return version === undefined
        ? { kind: "create", path, data, mode: "persistent", ttlMs: 0, parents: false }
        : { kind: "set", path, data, version };
    });
    // A store's state decides whether its zone may change, and the other way round.
    const checks = (tree.stat(storesPath) || storesPath in tables ? [zonesPath, storesPath] : [])
      .filter((path) => !(path in tables))
      .map((path) => ({ kind: "check", path, version: tree.stat(path)?.version ?? -1 }) as const);
    return { kind: "multi", operations: [...operations, ...checks], isWhole: true };
  }

  async #write(caller: AuditedCaller, tables: TableEdit): Promise<Refusal | undefined> {
    const whole = this.#writeOf(tables);
    const outcome = await this.#propose(caller, whole);
    const refusal = this.#refusalOf(outcome);
    if (refusal !== undefined && outcome.kind !== "unknown") return refusal;
    const index = "applied" in outcome ? outcome.applied.index : undefined;
    for (const { kind, path } of whole.operations)
      if (kind !== "check") this.#pipeline.audit?.wrote(caller, kind, path, index);
    return refusal;
  }

  #refusalOf(outcome: UnnumberedOutcome): Refusal | undefined {
    switch (outcome.kind) {
      case "applied":
      case "short":
        return outcome.applied.result.kind === "failed" ? outcome.applied.result : undefined;
      case "refused":
        return outcome.refusal;
      case "failed":
        return outcome;
      case "unavailable":
        return noLeader(this.#member);
      case "unknown":
        return { code: "UNKNOWN", message: "the table update timed out; its outcome is unknown" };
    }
  }
}

function errorOf({ code, message }: Refusal): MeridianError {
  return new MeridianError(code, message.replace(/^part \d+: /, ""));
}
