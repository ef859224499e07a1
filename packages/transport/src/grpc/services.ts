import type {
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
  ServiceDefinition,
  UntypedHandleCall,
  UntypedServiceImplementation,
  sendUnaryData,
} from "@grpc/grpc-js";
import {
  AdminService,
  ChangesService,
  clientFrameOutline,
  clientFramePortions,
  CoordinationService,
  DetourService,
  LocalPlatformService,
  MeridianError,
  PeerService,
  RecipesService,
  type Encodable,
  type Method,
} from "@meridian/wire";
import { adminCalls, platformCalls } from "../calls/admin-calls.ts";
import { coordinationCalls, forwardedCalls } from "../calls/coordination-calls.ts";
import { recipeCalls } from "../calls/recipe-calls.ts";
import { type ByteAcceptor, DetourServer } from "../detours/detour-server.ts";
import { largeAnswerBytes } from "../flow.ts";
import { FramedStream, type FrameShape, decodeBounded } from "../streams/framed-stream.ts";
import { internalError, refusalOf } from "../refusal.ts";
import type { AdminHandlers, CoordinationHandlers, Services } from "../service.ts";
import type { Acceptor } from "../streams/stream.ts";
import { peerCalls } from "../peers/peer-calls.ts";
import type { Answer, UnaryCall } from "../calls/unary-call.ts";
import { reportForeignPeer } from "./admission/foreign-peers.ts";
import { chargeOf } from "./charges/call-charge.ts";
import type { ClientCalls } from "./client-calls.ts";
import { serverInternals } from "./internals.ts";
import { framedParts } from "./message-stream.ts";
import { GrpcCaller } from "./caller.ts";
import { definitionOf } from "./definition.ts";
import { peerHandlers } from "./peers.ts";
import { responseStream } from "../streams/response-stream.ts";
import { ServerBytes } from "./server-bytes.ts";
import type { Serving } from "./serving.ts";
import { statusOf } from "./status.ts";

/** A service in the form that grpc-js expects. */
export interface ServedService {
  /** Full name of the service. */
  readonly name: string;
  readonly definition: ServiceDefinition<UntypedServiceImplementation>;
  readonly handlers: UntypedServiceImplementation;
}

type Methods = Readonly<Record<string, Pick<Method<unknown, unknown>, Shape>>>;
type Shape = "path" | "requestStream" | "responseStream";

/** The services that have handlers. */
export function servedServices(
  services: Services,
  serving: Serving,
  clientCalls: ClientCalls,
): readonly ServedService[] {
  const { coordination, changes, peers, relay, admin, platform } = services;
  const forwarded = coordination?.forwarded;
  const found: ServedService[] = [];
  const detours = services.detours && new DetourServer(services.detours, serving.messageBytesMax);
  /** The handler of a stream, which detours reach too. */
  const stream = (path: string, accept: ByteAcceptor) => {
    detours?.streams.set(path, accept);
    return (call: ServerDuplexStream<Buffer, Buffer>): void => {
      accept(new ServerBytes(call, 2 * serving.messageBytesMax), new GrpcCaller(call));
    };
  };
  const accepting = <In, Out>(
    { path, request: incoming, response: outgoing }: Method<In, Out>,
    accept: Acceptor<In, Encodable<Out>>,
    large?: Pick<FrameShape<In, Out>, "portionsOf" | "outlineOf">,
  ) => {
    const { messageBytesMax } = serving;
    const shape = { incoming, outgoing, messageBytesMax, ...large, side: "server" } as const;
    return stream(path, (bytes, caller) => {
      const frames = new FramedStream(bytes, shape);
      frames.receive(accept(frames, caller));
    });
  };
  const add = (
    methods: Methods,
    calls: readonly UnaryCall[],
    streams: UntypedServiceImplementation,
  ): void => {
    for (const call of calls) detours?.calls.set(call.path, call);
    found.push(service(methods, calls, streams, serving, clientCalls));
  };
  if (coordination !== undefined) {
    add(CoordinationService, coordinationCalls(coordination), {
      session: accepting(CoordinationService.session, coordination.session, {
        portionsOf: clientFramePortions,
        outlineOf: clientFrameOutline,
      }),
      watch: watching(coordination, serving),
    });
  }
  if (services.recipes !== undefined) add(RecipesService, recipeCalls(services.recipes), {});
  if (changes !== undefined) {
    add(ChangesService, [], { follow: accepting(ChangesService.follow, changes.follow) });
  }
  if (peers !== undefined)
    add(PeerService, [...peerCalls(peers), ...forwardedCalls(forwarded)], {
      ...(forwarded && {
        forwardWatch: accepting(PeerService.forwardWatch, forwarded.watch),
      }),
      ...peerHandlers(peers, { ...serving, messageBytesMax: 2 * serving.messageBytesMax }),
      ...(relay && { relay: accepting(PeerService.relay, relay) }),
    });
  if (admin !== undefined) add(AdminService, adminCalls(admin), adminStreams(admin, serving));
  if (platform !== undefined) add(LocalPlatformService, platformCalls(platform), {});
  if (detours !== undefined) {
    add(DetourService, [detours.call], { open: stream(DetourService.open.path, detours.open) });
  }
  return found;
}

function adminStreams({ overview }: AdminHandlers, serving: Serving): UntypedServiceImplementation {
  if (overview === undefined) return {};
  return { followEvents: responseStream(AdminService.followEvents, overview.events, serving) };
}

/**
 * Builds one service from unary calls (by path) and streams (by name). `paced` sends large
 * responses.
 */
export function service(
  methods: Methods,
  calls: readonly UnaryCall[],
  streams: UntypedServiceImplementation,
  serving: Serving,
  paced?: ClientCalls,
): ServedService {
  const handlers: Record<string, UntypedHandleCall> = { ...streams };
  let path = "";
  for (const [name, method] of Object.entries(methods)) {
    path = method.path;
    const unary = calls.find((candidate) => candidate.path === method.path);
    if (unary === undefined) continue;
    handlers[name] = (
      call: ServerUnaryCall<Buffer, Buffer>,
      callback: sendUnaryData<Buffer>,
    ): void => {
      void answer(unary, call, callback, serving, paced);
    };
  }
  return { name: path.split("/")[1] ?? "", definition: definitionOf(methods), handlers };
}

/** Calls a handler and turns its error into a status with details. */
async function answer(
  unary: UnaryCall,
  call: ServerUnaryCall<Buffer, Buffer>,
  callback: sendUnaryData<Buffer>,
  { messageBytesMax, onFault, onRefusal }: Serving,
  paced: ClientCalls | undefined,
): Promise<void> {
  const charge = chargeOf(call);
  const caller = new GrpcCaller(call, paced?.memoryOf(call, unary.path));
  const handle = (): Promise<Answer> => unary.answer(call.request, messageBytesMax, caller);
  let bytes: Answer;
  try {
    bytes = await (charge?.handle(call.request.byteLength, handle) ?? handle());
  } catch (error) {
    const refusal = refusalOf(error);
    if (refusal === undefined) onFault(error);
    reportForeignPeer(call, error, onRefusal);
    callback(statusOf(refusal ?? internalError()));
    return;
  }
  if (Buffer.isBuffer(bytes)) {
    charge?.setOutput(bytes.byteLength);
    return callback(null, bytes);
  }
  const parts = framedParts(bytes);
  const length = parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
  if (length < largeAnswerBytes) charge?.setOutput(length);
  else if (!caller.memory?.().bytes()) charge?.setSharedOutput(length);
  if (paced === undefined) sendParts(call, parts);
  else paced.later(call, () => sendParts(call, parts), length);
}

/** Ends a call with a framed message. grpc-js would copy a large value twice for each reader. */
function sendParts(call: ServerUnaryCall<Buffer, Buffer>, parts: readonly Buffer[]): void {
  const internals = serverInternals(call);
  const { stream } = internals;
  if (call.cancelled || stream.destroyed || stream.closed || stream.writableEnded) return;
  internals.maybeSendMetadata();
  for (const part of parts) stream.write(part);
  internals.sendStatus({ code: 0, details: "OK", metadata: null });
}

function watching(handlers: CoordinationHandlers, { messageBytesMax, onFault }: Serving) {
  const { request: incoming, response: outgoing } = CoordinationService.watch;
  const shape = { incoming, outgoing, messageBytesMax, side: "server" } as const;
  return (call: ServerWritableStream<Buffer, Buffer>): void => {
    const stream = new FramedStream(new ServerBytes(call, 2 * messageBytesMax), shape);
    try {
      const caller = new GrpcCaller(call);
      const { watch, options } = decodeBounded(call.request, incoming, messageBytesMax, caller);
      if (watch === undefined) throw new MeridianError("BAD_ARGUMENTS", "the request has no watch");
      const handler = handlers.watch(watch, stream, caller, options);
      stream.receive({
        onFrame: () => undefined,
        onDrain: () => handler.onDrain?.(),
        onClose: (error) => handler.onClose(error),
      });
    } catch (error) {
      const refusal = refusalOf(error);
      if (refusal === undefined) onFault(error);
      stream.close(refusal ?? internalError());
    }
  };
}
