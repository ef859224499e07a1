import { type Operation, validatePath, writtenPaths } from "@meridian/tree";
import type { IPosition } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { Pipeline } from "../pipeline/pipeline.ts";
import { silentMs } from "@meridian/transport";
import { noLeader } from "../redirect.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { requestDigests } from "./call-digests.ts";
import type { PlainWrite } from "./plain-writes.ts";

/** The age of a region's mirror at which writes go on without that region. */
const lateMs = 1_500;
/** Refusals that describe the data, and are therefore reads. */
const readings: ReadonlySet<unknown> = new Set(["NO_NODE", "NODE_EXISTS", "NOT_EMPTY"]);

/**
 * Orders a write to an eventual zone after what its caller has seen in other regions.
 *
 * Suppose a caller creates a node in west, and then sets it in east. The write waits until east has
 * the node. If west is lost, east takes the write if it can, but must not answer NO_NODE, nor
 * compare a version that west has counted. It answers STALE before the write reaches the log, where
 * the refusal would become the result of its request id.
 */
export class WriteOrder {
  readonly #member: ServingNode;
  readonly #pipeline: Pipeline;
  readonly #clock: Clock;
  readonly #startedAtMs: number;

  constructor(member: ServingNode, pipeline: Pipeline, clock: Clock) {
    this.#member = member;
    this.#pipeline = pipeline;
    this.#clock = clock;
    this.#startedAtMs = clock.nowMs();
  }

  /** Waits for the positions in `request.after`. Returns why the write must not be proposed. */
  async admit(write: PlainWrite): Promise<Refusal | undefined> {
    const { operation, principal, deadlineAtMs } = write;
    const member = this.#member;
    const path = writtenPaths(operation).find((each) => {
      return validatePath(each) === undefined && member.tree.ownership(each).cluster === undefined;
    });
    if (path === undefined || this.#pipeline.writes.check(operation, principal)) return;
    if ((await this.#lack(path, write, lateMs)) === undefined) return undefined;
    const isCurrent = await new Promise<boolean>((resolve) => {
      if (member.serving) member.barrier(deadlineAtMs, resolve);
      else resolve(false);
    });
    if (!isCurrent) return noLeader(member);
    if (!this.#isJudged(write)) return undefined;
    const lack = await this.#lack(path, write, silentMs);
    return lack !== undefined && this.#isJudged(write) ? lack : undefined;
  }

  /** Whether a write's outcome would be a statement about the data that this region has now. */
  #isJudged(write: PlainWrite): boolean {
    const { request, requestId, operation, principal } = write;
    const { tree } = this.#member;
    const { identities } = principal;
    const { key } = requestDigests(request, write, identities);
    if (requestId !== "" && tree.requests.get(key) !== undefined) return false;
    if (namesVersion(operation)) return true;
    const issued = { session: 0, sequence: 0, acknowledged: 0, identities };
    const timeMs = this.#pipeline.writes.wallMs();
    return readings.has(tree.foresee({ ...issued, timeMs, operation })?.code);
  }

  /** Waits for each position until the mirror of its region is `ageMaxMs` old. */
  async #lack(path: string, write: PlainWrite, ageMaxMs: number): Promise<Refusal | undefined> {
    const { request, deadlineAtMs } = write;
    // The write itself needs time too.
    const shareMs = (deadlineAtMs - this.#clock.nowMs()) / 2;
    // A node that has just started does not know the age of its mirrors.
    const uptimeMs = this.#clock.nowMs() - this.#startedAtMs;
    const foreign = request.after.filter(({ cluster }) => cluster !== this.#member.place.cluster);
    const waits = foreign.map((position) => {
      const leftMs = ageMaxMs - Math.min(this.#member.ageMs(position.cluster), uptimeMs);
      return this.#reach(path, position, Math.max(0, Math.min(shareMs, leftMs)));
    });
    return (await Promise.all(waits)).find((refusal) => refusal !== undefined);
  }

  #reach(path: string, position: IPosition, withinMs: number): Promise<Refusal | undefined> {
    const message =
      `${path} was not written: ${this.#member.place.cluster} has not received all that the ` +
      `causal token covers of ${position.cluster}; try again later, or without the token`;
    const stale: Refusal = { code: "STALE", message, hint: position.cluster };
    return new Promise((resolve) => {
      const cancel = this.#clock.after(withinMs, () => resolve(stale));
      this.#pipeline.reads.positions.reach(
        path,
        [position],
        this.#clock.nowMs() + withinMs,
        (refusal) => {
          cancel();
          resolve(refusal?.code === "STALE" ? stale : refusal);
        },
      );
    });
  }
}

function namesVersion(operation: Operation): boolean {
  const parts = operation.kind === "multi" ? operation.operations : [operation];
  return parts.some((part) => "version" in part && part.version !== -1);
}
