import { PositionMap } from "@meridian/client/rules";
import { Directory, ownerOf } from "@meridian/routing";
import { type SessionService, topologyResponse } from "@meridian/serving";
import { type Caller, ruleOfRequest } from "@meridian/transport";
import { zonesPath } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  hasCode,
  type IRequest,
  MeridianError,
  type OperationOptions,
  Request,
  Response,
} from "@meridian/wire";
import type { PlatformAccess, Reading } from "@meridian/zoning";
import { codeOf, cover, Forwarder, isUnavailable, type RouterLinks } from "./router/forwarder.ts";
import { NodeView } from "./router/node-view.ts";
import { levelNumbers } from "./router/operation.ts";

type Links = RouterLinks & Pick<PlatformAccess["runtime"], "randomBytes">;

/** The deadline of each request, if the caller has none. */
const requestMs = 15_000;
/** How long a request is repeated while its cluster refuses it, as during an election. */
const patienceMs = 5_000;
/** Stands for the stream of every request that was sent once. */
const sentOnce = {};
const tableRead = { exists: { path: zonesPath }, consistency: Consistency.REGIONAL };

/** Returns a function by which a node reaches the platform with the rights of a caller. */
export function forwardedAccess(
  { calls, member }: SessionService,
  links: Links,
): (caller: Caller) => Promise<PlatformAccess> {
  const { clock, others, randomBytes } = links;
  const view = new NodeView(member, links.topology);
  const forwarder = new Forwarder(calls, view, links);
  return async (caller) => {
    const { region, cluster: own } = member.place;
    const bounds = { deadlineAtMs: clock.nowMs() + patienceMs, isRepeatable: true, isRead: true };
    // A witness has no tree, so it asks a voter for the zones.
    const topology = view.knowsZones
      ? topologyResponse(links.topology(), member.tree)
      : await others.call(own, ({ channel }, limits) => channel.topology(limits), bounds);
    const directory = new Directory(topology, region, () => 0);
    const ask = askingAs(caller, forwarder, view, links);
    const at = (path: string, request: Encodable<IRequest>, options: OperationOptions) =>
      ask(ownerOf(directory.zones.policyOf(path), directory), request, options).catch((error) => {
        // This node may not have the newest zone table.
        if (!hasCode(error, "MOVED") || !directory.has(error.hint)) throw error;
        return ask(error.hint, request, options);
      });
    const strictly = { consistency: Consistency.STRICT };
    return {
      client: treeBy(at),
      directory,
      runtime: { nowMs: () => clock.nowMs(), randomBytes },
      backoff: (retry = others.view.retry()) => ({ wait: () => retry.wait() }),
      askOwner: (request, options) => at(zonesPath, { ...request, ...strictly }, options),
      async reachOwner(options) {
        await at(zonesPath, { ...tableRead, ...strictly }, options).catch((error: unknown) => {
          if (!hasCode(error, "PERMISSION_DENIED")) throw error;
        });
        return sentOnce;
      },
      async awaitTable(cluster, options) {
        await ask(cluster, tableRead, options);
      },
      async followZones(options) {
        await ask(directory.region, tableRead, options).catch((error: unknown) => {
          if (!(error instanceof MeridianError)) throw error;
        });
      },
    };
  };
}

/** Returns a function that has a cluster carry out a request, after the caller's earlier ones. */
function askingAs(caller: Caller, forwarder: Forwarder, view: NodeView, { clock, others }: Links) {
  const { identities = [], address, traceparent = "", deadlineMs: givenMs = requestMs } = caller;
  const { region } = view.node.place;
  const principal = { way: "unary", identities, address, region, account: undefined } as const;
  const seen = new PositionMap();
  return async (cluster: string, given: Encodable<IRequest>, options: OperationOptions) => {
    const { deadlineMs = givenMs } = options;
    const signal = AbortSignal.any([caller.signal, options.signal ?? caller.signal]);
    const request = Request.decode(Request.encode({ ...given, after: seen.list() }));
    const sending = { ...kindOf(request), signal: () => signal };
    const deadlineAtMs = clock.nowMs() + deadlineMs;
    const operation = { request, options: undefined, principal, traceparent, deadlineAtMs };
    const untilMs = Math.min(deadlineAtMs, clock.nowMs() + patienceMs);
    for (const retry = others.view.retry(); ; await retry.wait()) {
      signal.throwIfAborted();
      const reply = await (view.node.serving
        ? forwarder.ask(cluster, operation, sending)
        : forwarder.forward(cluster, operation, sending));
      const code = codeOf(reply);
      const mayPass = (isUnavailable(code) || code === "OVERLOADED") && reply.isFinal !== true;
      if (mayPass && clock.nowMs() + retry.ceilingMs < untilMs) continue;
      const response = Response.decode(Response.encode(reply.response));
      if (response.error !== undefined) throw MeridianError.fromWire(response.error);
      cover(seen, reply);
      const stream = retry.attempts > 0 || reply.isResent === true ? {} : sentOnce;
      return { response, stream };
    }
  };
}

function kindOf(request: IRequest) {
  const { effect, resend } = ruleOfRequest(request) ?? {};
  const isDryRun = (request.moveZone ?? request.changeRegion)?.dryRun === true;
  return { isRead: effect === "none" || isDryRun, isRepeatable: resend === "freely" };
}

/** The operations on the tree, given a function that asks the owner of a path. */
function treeBy(at: ReturnType<typeof askingAs>): PlatformAccess["client"] {
  const read = (path: string, request: Encodable<IRequest>, options: Reading) =>
    at(path, { ...request, consistency: levelNumbers[options.consistency] }, options);
  return {
    async get(path, options) {
      const { data, stat } = (await read(path, { get: { path } }, options)).response.node ?? {};
      if (data !== undefined && stat !== undefined) return { data, stat };
      throw new MeridianError("CORRUPT", "the response contains no znode");
    },
    set: (path, text, { version, ...options }) =>
      at(path, { set: { path, data: Buffer.from(text), version } }, options),
  };
}
