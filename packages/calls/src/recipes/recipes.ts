import {
  type Clock,
  type Log,
  notAdmitted,
  notASession,
  refuseEventual,
  type ServingNode,
  type SessionName,
  sessionNamed,
  sessionNonceBytes,
  sessionString,
} from "@meridian/serving";
import { type Caller, type RecipeHandlers, runForwarded, type Services } from "@meridian/transport";
import { validatePath } from "@meridian/tree";
import {
  type Encodable,
  hasCode,
  type ICallOptions,
  type ILeaderRequest,
  type ILeaderResponse,
  type ILockRequest,
  type ILockResponse,
  type IUnlockRequest,
  MeridianError,
  RecipesService,
  SessionStep,
  unlessMissing,
} from "@meridian/wire";
import type { RouterLinks } from "../router/forwarder.ts";
import { LockCall } from "./contender.ts";
import { add, getCounter } from "./counters.ts";
import { OwnerCalls } from "./owner-call.ts";
import { checkQueue, LockStanding, type QueueNode } from "./queue.ts";
import { RecipeCall } from "./recipe-call.ts";
import { withdraw } from "./withdrawal.ts";

/** What the Recipes service needs besides the routed handlers. */
export interface RecipeMeans {
  readonly node: ServingNode | undefined;
  readonly clock: Clock;
  /** The ways to other clusters. Without them, every step of a call is routed by itself. */
  readonly links?: RouterLinks;
  /** Returns bytes that cannot be guessed. */
  readonly randomBytes: (count: number) => Uint8Array;
  readonly log: Pick<Log, "warn">;
}

/** What a lock's calls need of their node. */
type Surroundings = Pick<RecipeMeans, "log"> & { readonly node: QueueNode };

/** Adds the Recipes service to services that route. It keeps no state of its own. */
export function withRecipes(services: Services, means: RecipeMeans): Services {
  const { coordination } = services;
  const { node, clock, randomBytes, log } = means;
  if (coordination === undefined || node === undefined) return services;
  const served = <In extends { readonly options: ICallOptions | undefined }, Out>(
    handle: (call: RecipeCall, request: In) => Promise<Out>,
    isVital = false,
  ) => {
    return async (request: In, caller: Caller) => {
      const call = new RecipeCall(coordination, clock, caller, request.options);
      const work = (): Promise<Out> => handle(call, request);
      const answer = caller.isPassedOn ? runForwarded(call.flow, caller, isVital, work) : work();
      try {
        return { ...(await answer), token: call.token };
      } catch (error) {
        throw call.failure(error);
      }
    };
  };
  const queued = <In extends ILeaderRequest | IUnlockRequest | ILockRequest, Out>(
    handle: (call: RecipeCall, request: In) => Promise<Out>,
    isVital = false,
  ) => {
    return served((call, request: In) => {
      const refusal = refuseEventual(node.tree, request.path);
      if (refusal !== undefined) throw new MeridianError(refusal.code, refusal.message);
      return handle(call, request);
    }, isVital);
  };
  const owners = means.links && new OwnerCalls(node, means.links);
  const locking = queued((call, request: ILockRequest) => {
    checkQueue(node.tree, request.path);
    return lock(call, request, owners?.take(RecipesService.lock, call, request), { node, log });
  });
  const unlocking = queued(async (call, request: IUnlockRequest) => {
    return (
      (await owners?.take(RecipesService.unlock, call, request)) ??
      unlock(call, request, { node, log })
    );
  }, true);
  const recipes: RecipeHandlers = {
    openSession: served(async (call, { path, timeoutMs }) => {
      const fault = validatePath(path);
      if (fault !== undefined) throw new MeridianError("BAD_PATH", fault);
      const session = sessionString(randomBytes(sessionNonceBytes), path);
      return { session, timeoutMs: await step(call, session, SessionStep.OPEN, timeoutMs) };
    }),
    keepAlive: served(async (call, { session }) => {
      return { timeoutMs: await step(call, session, SessionStep.RENEW) };
    }),
    closeSession: served(async (call, { session }) => {
      await step(call, session, SessionStep.CLOSE);
      return {};
    }),
    lock: locking,
    campaign: locking,
    unlock: unlocking,
    resign: unlocking,
    leader: queued(leader),
    add: served(async (call, request) => ({ value: await add(call, request) })),
    getCounter: served(async (call, { path }) => ({ value: await counterAt(call, path, node) })),
  };
  return { ...services, recipes };
}

/** Reads a counter. @throws {MeridianError} if the node does not know the zones yet. */
function counterAt(
  call: RecipeCall,
  path: string,
  node: ServingNode,
): ReturnType<typeof getCounter> {
  const { takesPart, tree } = node;
  if (takesPart && tree.cluster !== "") return getCounter(call, path, tree);
  const { code, message } = notAdmitted(node);
  throw new MeridianError(code, message);
}

/** Has a session's owner act on it, and returns its timeout. Every step may be repeated. */
function step(
  call: RecipeCall,
  session: string,
  what: SessionStep,
  timeoutMs = 0,
): Promise<number> {
  const sessionCall = { path: nameOf(session).path, step: what, timeoutMs };
  return call.repeat(async () => (await call.read({ sessionCall }, session)).response.count?.count);
}

async function lock(
  call: RecipeCall,
  request: ILockRequest,
  atOwner: Promise<ILockResponse | undefined> | undefined,
  { node, log }: Surroundings,
): Promise<Encodable<ILockResponse>> {
  const contender = new LockCall(call, request, nameOf(request.session).id);
  try {
    if (atOwner !== undefined) contender.onPassedOn();
    const answer = await atOwner;
    if (answer !== undefined && (answer.held || request.tryOnly)) return answer;
    return await contender.contend(node);
  } catch (error) {
    // After any other failure the caller gets an answer, and its retry keeps the place.
    if (!call.caller.signal.aborted) throw error;
    await contender.giveUp().catch((failure: unknown) => {
      if (hasCode(failure, "SESSION_EXPIRED")) return;
      const code = failure instanceof MeridianError ? failure.code : String(failure);
      log.warn({ code }, "a cancelled Lock call keeps its place until Unlock or its session's end");
    });
    throw error;
  }
}

function unlock(
  call: RecipeCall,
  { path, session, fencingToken }: IUnlockRequest,
  { node, log }: Surroundings,
): Promise<object> {
  const { id } = nameOf(session);
  /** No call waits at a place that only one call has written, if that call has returned a token. */
  const isAnsweredIn = (queue: LockStanding): boolean => {
    const [place, extra] = queue.own;
    return place?.stat?.version === 0 && !extra && queue.tokenOf(place) === fencingToken;
  };
  let isFirst = true;
  return call.repeat(async () => {
    // The deletion checks the version, so a state that lags will do for such a place.
    const seen = isFirst ? await LockStanding.peek(call, node, path, id) : undefined;
    isFirst = false;
    const queue =
      seen !== undefined && isAnsweredIn(seen) ? seen : await LockStanding.read(call, path, id);
    const places = queue.own;
    if (!places.some((place) => fencingToken === 0 || queue.tokenOf(place) === fencingToken)) {
      await call.read({ sessionCall: { path } }, session);
      return {};
    }
    const nodes = queue.ownNodes;
    const waitedAt = isAnsweredIn(queue) ? [] : nodes;
    await Promise.all(waitedAt.map((it) => withdraw(call, it, session))).catch((error: unknown) => {
      // A release must not depend on request ids, which may be unavailable for a while.
      if (!hasCode(error, "UNKNOWN", "OVERLOADED")) throw error;
      log.warn({ code: error.code }, "Unlock cannot end the waiting Lock calls of its session");
    });
    const version = queue === seen ? 0 : -1;
    const operations = nodes.map((it) => ({ delete: { path: it.path, version } }));
    try {
      await call.write({ multi: { operations } }, session);
      return {};
    } catch (error) {
      if (hasCode(error, "NO_NODE", "BAD_VERSION")) return undefined;
      throw error;
    }
  });
}

function leader(call: RecipeCall, request: ILeaderRequest): Promise<Encodable<ILeaderResponse>> {
  const { path, wait, knownFencingToken } = request;
  return call.repeat(async () => {
    const queue = await LockStanding.read(call, path);
    const first = queue.holder;
    const fencingToken = first === undefined ? 0 : queue.tokenOf(first);
    const node = first === undefined ? path : queue.pathOf(first);
    if (wait && fencingToken === knownFencingToken) {
      // Watching only the leader's node, the call does not wake for other candidates.
      // An `await` here would keep the queue alive in every waiting call.
      return call.changed([node], queue.position);
    }
    if (first === undefined) return {};
    const read = await call.read({ get: { path: node } }).catch(unlessMissing);
    return read && { node, data: read.response.node?.data, fencingToken };
  });
}

/** The id and the zone of a session. Its owner checks whose it is. */
function nameOf(session: string): Pick<SessionName, "id" | "path"> {
  const name = sessionNamed(session, []);
  if (name === undefined) throw new MeridianError(notASession.code, notASession.message);
  return name;
}
