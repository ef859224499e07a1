import type { ChildrenOptions, MultiOperation, ReadOptions } from "@meridian/client";
import {
  createBody,
  multiBody,
  multiError,
  type PlainList,
  type PlainTree,
  setBody,
  versionNumber,
} from "@meridian/client/procedures";
import { textOf } from "@meridian/client/rules";
import { Directory, ownerOf } from "@meridian/routing";
import { sleep, topologyResponse } from "@meridian/serving";
import type { Caller } from "@meridian/transport";
import {
  CallOptions,
  Consistency,
  type Encodable,
  errorCodeName,
  type INode,
  type IRequest,
  type IResponse,
  type IStepOptions,
  MeridianError,
  Request,
  Response,
} from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { TreeContext } from "./admin-context.ts";
import { outageOf } from "./cut-off.ts";

/** Default of `StepOptions.step_timeout_ms`. */
const defaultStepMs = 10_000;
/** Least pause before a step that found the node overloaded is repeated. */
const pauseMs = 50;
const childrenMax = 1_000;

/**
 * The tree as one caller of the admin API sees it. Each operation goes through the node's router
 * with that caller's identities, so the access rules, ACLs, residency, limits and the audit trail
 * treat it like the caller's own.
 */
export class CallerTree implements PlainTree {
  /** The zones and regions that the node knew when the call began. */
  readonly directory: Directory;
  /** The region of the caller or the node, if that has a cluster, or the platform's only one. */
  readonly ownRegion: string | undefined;
  /** `ownRegion`, or else another region with a cluster. */
  readonly region: string;
  /** Covers the caller's causal token and every operation so far. */
  token: string;
  /** Upper bound on the age of all that was read. */
  stalenessMs = 0;
  /** Whether a write was accepted provisionally. */
  isProvisional = false;
  readonly #context: TreeContext;
  readonly #caller: Caller;
  readonly #identities: readonly string[];
  readonly #namedRegion: string;
  readonly #stepMs: number;

  /**
   * `identities` replace the caller's, for a table that only servers write.
   * @throws {MeridianError} REGION_UNAVAILABLE until the node knows the zones.
   */
  constructor(
    context: TreeContext,
    caller: Caller,
    options: IStepOptions | undefined,
    identities: readonly string[] = caller.identities ?? [],
  ) {
    const { tree, place, takesPart } = context.node;
    if (!takesPart || tree.cluster === "") {
      const message = `${place.node} does not know the zones yet: try again, or call another node`;
      throw new MeridianError("REGION_UNAVAILABLE", message);
    }
    const near = place.tier === "global" ? place.region : place.cluster;
    this.directory = new Directory(topologyResponse(context.topology(), tree), near, () => 0);
    const named = [options?.region, caller.identity?.region, place.region, near];
    this.ownRegion = firstKnown(named, this.directory);
    this.region = this.ownRegion ?? this.directory.region;
    this.token = options?.token ?? "";
    this.#context = context;
    this.#caller = caller;
    this.#identities = identities;
    this.#namedRegion = options?.region ?? "";
    this.#stepMs = options?.stepTimeoutMs || defaultStepMs;
  }

  /** The zone of a path. */
  policyOf(path: string): ZonePolicy {
    return this.directory.zones.policyOf(path);
  }

  /** The time for the next operation. */
  get stepMs(): number {
    return Math.min(this.#stepMs, this.#caller.deadlineMs ?? Infinity);
  }

  async get(path: string, options: ReadOptions = {}): ReturnType<PlainTree["get"]> {
    const { node } = await this.read(path, { get: { path } }, options);
    if (node?.stat === undefined) throw new MeridianError("CORRUPT", "the response has no znode");
    const { data, stat } = node;
    return {
      data,
      stat,
      get text() {
        return textOf(path, data);
      },
    };
  }

  async exists(path: string, options: ReadOptions = {}): ReturnType<PlainTree["exists"]> {
    const { exists } = await this.read(path, { exists: { path } }, options);
    return { exists: exists?.stat !== undefined };
  }

  /** A list of several pages counts as mixed, since the tree may have changed between them. */
  async children(path: string, options: ChildrenOptions = {}): Promise<PlainList> {
    const { withData = false, withStats = false, startAfter = "", limit = Infinity } = options;
    const found: INode[] = [];
    for (let isMixed = false; ; isMixed = true) {
      const after = found.at(-1)?.path ?? startAfter;
      const wanted = Math.min(limit - found.length, childrenMax);
      const page = { path, withData, withStats, after, limit: wanted };
      // oxlint-disable-next-line no-await-in-loop -- each page begins after the last
      const { children: { children = [], more = false } = {} } = await this.read(
        path,
        { children: page },
        options,
      );
      found.push(...children);
      if (!more || found.length >= limit) return { children: found.map(childOf), more, isMixed };
    }
  }

  create(...[path, data, options = {}]: Parameters<PlainTree["create"]>): Promise<unknown> {
    return this.#write(path, { create: createBody(path, data, options) });
  }

  set(...[path, data, options = {}]: Parameters<PlainTree["set"]>): Promise<unknown> {
    return this.#write(path, { set: setBody(path, data, options) });
  }

  delete(...[path, options = {}]: Parameters<PlainTree["delete"]>): Promise<unknown> {
    return this.#write(path, { delete: { path, version: versionNumber(options.version) } });
  }

  async multi(operations: readonly MultiOperation[]): ReturnType<PlainTree["multi"]> {
    const multi = { operations: operations.map(multiBody) };
    return { receipt: await this.#write(operations[0]?.path ?? "/", { multi }) };
  }

  /** Reads at a path, strictly unless the options ask for the nearest mirror. */
  async read(
    path: string,
    operation: Encodable<IRequest>,
    { consistency = "strict" }: ReadOptions = {},
  ): Promise<IResponse> {
    if (consistency === "strict") this.#refuseOutage(path);
    const level = consistency === "strict" ? Consistency.STRICT : Consistency.REGIONAL;
    const response = await this.execute({ ...operation, consistency: level });
    this.stalenessMs = Math.max(this.stalenessMs, response.stalenessMs);
    return response;
  }

  /** Executes an operation. One without a path asks this node's own cluster. */
  async execute(operation: Encodable<IRequest>): Promise<IResponse> {
    const { clock } = this.#context;
    const untilMs = clock.nowMs() + this.stepMs;
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- each attempt follows the refusal of the last
      const response = await this.#attempt(operation, Math.max(1, untilMs - clock.nowMs()));
      if (response.error === undefined) return response;
      const error = MeridianError.fromWire(response.error);
      const waitMs = Math.max(pauseMs, error.retryAfterMs);
      const mayWait = error.code === "OVERLOADED" && clock.nowMs() + waitMs < untilMs;
      if (!mayWait) throw multiError(error, response);
      // oxlint-disable-next-line no-await-in-loop -- as above
      await sleep(clock, waitMs);
    }
  }

  async #write(path: string, operation: Encodable<IRequest>): Promise<IResponse> {
    if (this.policyOf(path).isProvisional !== true) this.#refuseOutage(path);
    const response = await this.execute(operation);
    this.isProvisional ||= response.provisional;
    return response;
  }

  #refuseOutage(path: string): void {
    const policy = this.policyOf(path);
    if (policy.consistency === "eventual") return;
    const outage = outageOf(this.#context, ownerOf(policy, this.directory));
    if (outage !== undefined) throw outage;
  }

  async #attempt(operation: Encodable<IRequest>, deadlineMs: number): Promise<IResponse> {
    // A caller's fields are getters on its call, which a spread would not copy.
    const { address, identity, isEncrypted = false, traceparent = "", signal } = this.#caller;
    signal.throwIfAborted();
    const proved = { address, identity, identities: this.#identities, isEncrypted };
    const caller = { ...proved, traceparent, signal, deadlineMs, needsOwner: true };
    const request = Request.decode(Request.encode({ ...operation, region: this.#namedRegion }));
    const options = CallOptions.decode(CallOptions.encode({ token: this.token }));
    const { response, token } = await this.#context.coordination.execute(request, caller, options);
    this.token = token || this.token;
    return Response.decode(Response.encode(response));
  }
}

function firstKnown(
  named: readonly (string | undefined)[],
  { regions, region }: Directory,
): string | undefined {
  return regions.length <= 1 ? region : named.find((it) => regions.includes(it ?? ""));
}

function childOf({ path: name, stat, data, withheld }: INode): PlainList["children"][number] {
  return { name, stat, data, ...(withheld !== 0 && { withheld: errorCodeName(withheld) }) };
}
