import type { Clock } from "@meridian/serving";
import type { AdmissionControl, Flow, FrameStream } from "@meridian/transport";
import type { Encodable, IRelayedCaller, IRelayedRequest, IRelayFrame } from "@meridian/wire";
import { encodeInSteps } from "../protocol/encode.ts";
import type { Header } from "../protocol/messages.ts";
import type { Method } from "../protocol/protocol.ts";
import { EtcdError, meridianCodeOf, refusal, StatusCode } from "../protocol/status.ts";
import { Backlog } from "../server/backlog.ts";
import {
  admitted,
  type Caller,
  type Handlers,
  keepOnly,
  lengthOf,
  type StreamCall,
  type StreamListener,
  uncounted,
} from "../server/call.ts";
import { CallEnd } from "../server/call-end.ts";
import { statusOf } from "../server/grpc.ts";
import { type OpenCall, OpenCalls } from "../server/open-calls.ts";
import { decodeRequest } from "../server/request-fields.ts";
import { StreamInput } from "../server/stream-input.ts";
import { inTurns } from "../server/turns.ts";
import type { EtcdService } from "../service.ts";
import { TunnelOutbox } from "./tunnel-outbox.ts";

/** What a member needs to serve a door's calls. */
export interface HostParts {
  readonly clock: Clock;
  readonly service: Pick<EtcdService, "pages" | "revision" | "term" | "reach" | "memberIdOf"> & {
    readonly handlers: Handlers;
  };
  readonly methods: ReadonlyMap<string, Method>;
  readonly admission: AdmissionControl;
  /** The door's node. Responses name it as their member, as the member list does. */
  readonly node: string;
}

/** A client of the door that has calls in progress. */
interface HostedClient {
  readonly flow: Flow;
  readonly charges: OpenCalls;
  readonly calls: Set<number>;
}

/** A call in progress. */
interface Hosted {
  readonly client: HostedClient;
  readonly charge: OpenCall;
  readonly caller: HostedCaller;
  /** For a stream: its method, its waiting requests, and their handler. */
  method?: Method;
  input?: StreamInput;
  listener?: StreamListener<object>;
  /** Bytes that the door has not passed on to its client yet. */
  untakenBytes: number;
  /** Drops the answer, if it is still in the outbox. */
  drop?: () => void;
}

/** Bytes of a stream that may wait at the door for a slow client. */
const streamWindowBytes = 2 * 1024 * 1024;
/** Interval at which a door hears that a long frame is arriving. */
const noticeMs = 500;

/** A member's end of a `CallTunnel`. */
export class HostedTunnel {
  readonly #parts: HostParts;
  readonly #frames: FrameStream<Encodable<IRelayFrame>>;
  readonly #outbox: TunnelOutbox;
  readonly #calls = new Map<number, Hosted>();
  /** The streams that were told to pause. */
  readonly #paused = new Set<Hosted>();
  /** By address. */
  readonly #clients = new Map<string, HostedClient>();
  /** The frames that wait for this member to catch up. */
  #behind: IRelayFrame[] | undefined;
  /** A revision that this member lacked although it had every committed write. */
  #foreign = 0;
  #noticedAtMs = -Infinity;
  #isLeaving = false;

  constructor(frames: FrameStream<Encodable<IRelayFrame>>, parts: HostParts) {
    this.#parts = parts;
    this.#frames = frames;
    this.#outbox = new TunnelOutbox(frames, parts.service, parts.clock, () => this.#resume());
    frames.send({ takesCalls: true, revision: parts.service.revision, term: parts.service.term });
  }

  /** A client that has seen a revision through one member does not read an older one here. */
  onFrame(frame: IRelayFrame): void {
    const { service } = this.#parts;
    if (this.#behind !== undefined) return this.#hold(frame);
    if (frame.revision <= Math.max(service.revision, this.#foreign)) {
      return frame.requests.forEach((request) => this.#take(request));
    }
    this.#hold(frame);
    void service.reach(frame.revision).then((isCurrent) => {
      const frames = this.#behind ?? [];
      this.#behind = undefined;
      const requests = frames.flatMap((it) => it.requests);
      if (!isCurrent) return requests.forEach((it) => this.#turnBack(it));
      const left = new Set(requests.filter(isFarewell).map(({ call }) => call));
      for (const it of requests) if (it.caller && left.has(it.call)) this.#turnBack(it);
      // A revision that never comes is from a history that was lost, and is awaited only once.
      if (service.revision < frame.revision) this.#foreign = frame.revision;
      const isWanted = ({ call }: IRelayedRequest): boolean => !left.has(call);
      for (const it of frames) this.onFrame({ ...it, requests: it.requests.filter(isWanted) });
    });
  }

  /** Keeps a frame until this member has caught up. That a client has left does not wait. */
  #hold(frame: IRelayFrame): void {
    (this.#behind ??= []).push(frame);
    for (const request of frame.requests) if (isFarewell(request)) this.#take(request);
  }

  onPart(): void {
    if (this.#parts.clock.nowMs() - this.#noticedAtMs < noticeMs) return;
    this.#noticedAtMs = this.#parts.clock.nowMs();
    this.#frames.send({});
  }

  onDrain(): void {
    this.#outbox.flush();
  }

  onClose(): void {
    this.#isLeaving = true;
    this.#behind = undefined;
    for (const call of this.#calls.keys()) this.#forget(call);
    this.#outbox.clear();
  }

  /** Answers the open unary calls, and sends all others back. The door then closes the tunnel. */
  leave(): void {
    this.#isLeaving = true;
    this.#frames.send({ isLeaving: true });
    for (const [call, { method }] of this.#calls) if (method) this.#end(call, refusal("stopped"));
  }

  /** Sends a request back, because this member has an older state than the door has seen. */
  #turnBack(request: IRelayedRequest): void {
    const { call, caller, hasMessage } = request;
    if (caller !== undefined) this.#outbox.end({ call, isUndone: true, error: "it lags behind" });
    else if (hasMessage) this.#end(call, refusal("leaderChanged"));
    else this.#take(request);
  }

  #take(request: IRelayedRequest): void {
    const { call, caller, message } = request;
    if (caller !== undefined) return this.#begin(call, caller, message);
    const hosted = this.#calls.get(call);
    if (hosted === undefined) return;
    if (request.isCancelled) return this.#forget(call);
    if (request.hasLeft) return hosted.caller.leave();
    hosted.untakenBytes -= request.takenBytes;
    if (request.takenBytes > 0) this.#resume([hosted]);
    const { method, input } = hosted;
    if (method === undefined || !(request.hasMessage || request.isEnd)) return;
    const deliver = (): void => {
      if (!this.#calls.has(call)) return;
      try {
        if (!method.isRequestStream) hosted.charge.keep(message.byteLength);
        if (request.isEnd) hosted.listener?.onEnd();
        else hosted.listener?.onMessage(decodeRequest(method.request, message));
      } catch (error) {
        this.#end(call, error);
      }
    };
    input?.add(message.byteLength, deliver);
  }

  #begin(call: number, given: IRelayedCaller, message: Uint8Array): void {
    if (this.#isLeaving) return this.#outbox.end({ call, isUndone: true, error: "it is stopping" });
    const { service, methods } = this.#parts;
    const { path, address, token, traceparent } = given;
    const method = methods.get(path);
    const stream = service.handlers.streams.get(path);
    const client = this.#clientOf(given);
    const charge = client.charges.begin(method, token.length + traceparent.length);
    if (charge === undefined) {
      const { code, message: error } = refusalOf(given);
      return this.#outbox.end({ call, code, error });
    }
    client.calls.add(call);
    this.#clients.set(address, client);
    // The call may have written, so its outcome is left open.
    const cut = (): void => this.#end(call, refusal("timeout"));
    const caller = new HostedCaller(given, client.flow, cut, this.#parts.clock, method);
    const hosted: Hosted = { client, charge, caller, untakenBytes: 0 };
    this.#calls.set(call, hosted);
    if (method === undefined || stream === undefined)
      return void this.#serve(call, hosted, given, message);
    const served = this.#streamOf(call, hosted, method);
    hosted.method = method;
    hosted.input = new StreamInput(served, method);
    stream(served as never);
  }

  #clientOf(given: IRelayedCaller): HostedClient {
    const known = this.#clients.get(given.address);
    if (known !== undefined) return known;
    const flow = this.#parts.admission.flow(given);
    const calls = new Set<number>();
    const charges = new OpenCalls(flow, () => {
      if (this.#clients.get(given.address)?.calls === calls) this.#clients.delete(given.address);
      for (const call of calls) {
        const isStream = this.#calls.get(call)?.method !== undefined;
        this.#end(call, refusal(isStream ? "tooManyRequests" : "timeout"));
      }
    });
    return { flow, charges, calls };
  }

  async #serve(call: number, hosted: Hosted, given: IRelayedCaller, message: Uint8Array) {
    const { caller, charge } = hosted;
    try {
      charge.beginWork(message.byteLength);
    } catch {
      return this.#end(call, refusalOf(given));
    }
    try {
      const parts = await this.#answer(call, given.path, message, hosted);
      if (!this.#calls.has(call)) return;
      keepOnly(caller, parts);
      charge.answer(this.#parts.methods.get(given.path), uncounted(caller, lengthOf(parts)));
      hosted.drop = this.#outbox.answer(call, parts, () => this.#forget(call));
    } catch (error) {
      this.#end(call, meridianCodeOf(error) === "OVERLOADED" ? refusalOf(given) : error);
    } finally {
      charge.release();
    }
  }

  async #answer(call: number, path: string, message: Uint8Array, { caller, charge }: Hosted) {
    const { service, methods } = this.#parts;
    const method = methods.get(path);
    const handler = service.handlers.unary.get(path);
    const answer = await admitted(caller, message.byteLength, () => {
      if (!this.#calls.has(call)) throw refusal("timeout");
      if (method && handler)
        return handler(decodeRequest(method.request, message, charge) as never, caller) as object;
      return service.pages[path]?.(new URLSearchParams(Buffer.from(message).toString()));
    });
    if (answer === undefined)
      throw new EtcdError(StatusCode.UNIMPLEMENTED, `${path} is not supported by this door`);
    if (method === undefined) return [Buffer.from(JSON.stringify(answer))];
    return await inTurns(caller, encodeInSteps(method.response, this.#ofDoor(answer)));
  }

  #streamOf(call: number, hosted: Hosted, method: Method): StreamCall<object, object> {
    const unsent = new Backlog(hosted.caller.flow, "output", hosted.caller.cut);
    return {
      caller: hosted.caller,
      send: (message) => {
        if (!this.#calls.has(call)) return true;
        hosted.untakenBytes += this.#outbox.send(call, method, this.#ofDoor(message), unsent);
        if (this.#hasRoom(hosted)) return true;
        this.#paused.add(hosted);
        return false;
      },
      end: (error) => this.#end(call, error),
      listen: (listener) => void (hosted.listener = listener),
    };
  }

  #ofDoor(response: { readonly header?: Header }): object {
    const { header } = response;
    if (!header) return response;
    const { service, node } = this.#parts;
    return { ...response, header: { ...header, member_id: service.memberIdOf(node) } };
  }

  #hasRoom({ untakenBytes }: Hosted): boolean {
    return untakenBytes < streamWindowBytes && !this.#outbox.isFull;
  }

  #resume(streams: readonly Hosted[] = [...this.#paused]): void {
    for (const hosted of streams) {
      if (this.#hasRoom(hosted) && this.#paused.delete(hosted)) hosted.listener?.onDrain?.();
    }
  }

  #end(call: number, error: unknown): void {
    if (!this.#calls.has(call)) return;
    const { code, message } = statusOf(error);
    const isUndone = ["NOT_LEADER", "GLOBAL_UNAVAILABLE"].includes(meridianCodeOf(error));
    this.#outbox.end({ call, code, error: message, isUndone });
    this.#forget(call);
  }

  #forget(call: number): void {
    const hosted = this.#calls.get(call);
    if (hosted === undefined) return;
    this.#calls.delete(call);
    hosted.drop?.();
    this.#paused.delete(hosted);
    // As on a socket, a handler hears of the end only after its own call has returned.
    queueMicrotask(() => {
      hosted.caller.leave();
      hosted.listener?.onClose();
      hosted.charge.release();
      const { client, caller } = hosted;
      client.calls.delete(call);
      if (client.calls.size > 0) return;
      if (this.#clients.get(caller.address) === client) this.#clients.delete(caller.address);
      client.flow.close();
    });
  }
}

function isFarewell({ isCancelled, hasLeft }: IRelayedRequest): boolean {
  return isCancelled || hasLeft;
}

/** The error for a call that finds no memory. Its write may be applied already. */
function refusalOf({ ticket }: IRelayedCaller): EtcdError {
  return refusal(ticket?.isApplied === true ? "timeout" : "tooManyRequests");
}

/** The caller of a forwarded call. */
class HostedCaller extends CallEnd implements Caller {
  readonly isForwarded = true;
  readonly way: Caller["way"];
  readonly flow: Flow;
  readonly address: string;
  readonly certified: string;
  readonly identities: readonly string[];
  readonly token: string;
  readonly requiresLeader: boolean;
  readonly traceparent: string;
  readonly ticket: Caller["ticket"];
  readonly cut: () => void;
  readonly #outlivesCaller: boolean;

  constructor(given: IRelayedCaller, flow: Flow, cut: () => void, clock: Clock, method?: Method) {
    super(clock, given.timeoutMs || Infinity);
    this.#outlivesCaller = method?.rule.outlivesCaller === true;
    this.cut = cut;
    this.ticket = given.ticket;
    this.way = given.isJson ? "etcd-json" : "etcd-grpc";
    this.flow = flow;
    this.address = given.address;
    this.certified = given.certified;
    this.identities = given.identities;
    this.token = given.token;
    this.requiresLeader = given.requiresLeader;
    this.traceparent = given.traceparent;
  }

  /** The call may have written, so its outcome is left open. */
  protected expire(): void {
    if (!this.#outlivesCaller) this.cut();
  }
}
