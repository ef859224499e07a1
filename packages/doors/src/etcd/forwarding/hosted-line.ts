import type { Clock } from "@meridian/serving";
import {
  type AdmissionControl,
  type Flow,
  type FrameStream,
  requestCost,
} from "@meridian/transport";
import type { Encodable, IRelayedCaller, IRelayedRequest, IRelayFrame } from "@meridian/wire";
import { encodeInSteps } from "../protocol/encode.ts";
import type { Header } from "../protocol/messages.ts";
import type { Method } from "../protocol/protocol.ts";
import { EtcdError, meridianCodeOf, refusal, StatusCode } from "../protocol/status.ts";
import {
  admitted,
  type Caller,
  keepOnly,
  type StreamCall,
  type StreamListener,
} from "../server/call.ts";
import { statusOf } from "../server/grpc.ts";
import { inTurns } from "../server/turns.ts";
import type { EtcdService } from "../service.ts";
import { LineOutbox } from "./line-outbox.ts";

/** What a member needs to serve a door's calls. */
export interface HostParts {
  readonly clock: Clock;
  readonly service: Pick<
    EtcdService,
    "handlers" | "pages" | "revision" | "term" | "reach" | "memberIdOf"
  >;
  readonly methods: ReadonlyMap<string, Method>;
  readonly admission: AdmissionControl;
  /** The door's node. Responses name it as their member, as the member list does. */
  readonly node: string;
}

/** A call in progress. */
interface Hosted {
  readonly caller: HostedCaller;
  /** For a stream: its method, and the handler of its requests. */
  method?: Method;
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

/** A member's end of a `CallLine`. */
export class HostedLine {
  readonly #parts: HostParts;
  readonly #frames: FrameStream<Encodable<IRelayFrame>>;
  readonly #outbox: LineOutbox;
  readonly #calls = new Map<number, Hosted>();
  /** The streams that were told to pause. */
  readonly #paused = new Set<Hosted>();
  /** The flow of each client that has calls, and their number. */
  readonly #flows = new Map<string, { readonly flow: Flow; calls: number }>();
  /** The frames that wait for this member to catch up. */
  #behind: IRelayFrame[] | undefined;
  #awaited = 0;
  #noticedAtMs = -Infinity;
  #isLeaving = false;

  constructor(frames: FrameStream<Encodable<IRelayFrame>>, parts: HostParts) {
    this.#parts = parts;
    this.#frames = frames;
    this.#outbox = new LineOutbox(frames, parts.service, parts.clock, () => this.#resume());
    frames.send({ takesCalls: true, revision: parts.service.revision, term: parts.service.term });
  }

  /** A client that has seen a revision through one member does not read an older one here. */
  onFrame(frame: IRelayFrame): void {
    const { service } = this.#parts;
    if (this.#behind !== undefined) return void this.#behind.push(frame);
    // A revision that never comes is from a history that was lost, and is awaited only once.
    if (frame.revision <= Math.max(service.revision, this.#awaited)) {
      return frame.requests.forEach((request) => this.#take(request));
    }
    [this.#behind, this.#awaited] = [[frame], frame.revision];
    void service.reach(frame.revision).then(() => {
      const frames = this.#behind ?? [];
      this.#behind = undefined;
      for (const waiting of frames) this.onFrame(waiting);
    });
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
  }

  /** Answers the open unary calls, and sends all others back. The door then closes the line. */
  leave(): void {
    this.#isLeaving = true;
    this.#frames.send({ isLeaving: true });
    for (const [call, { method }] of this.#calls) if (method) this.#end(call, refusal("stopped"));
  }

  #take(request: IRelayedRequest): void {
    const { call, caller, message } = request;
    if (caller !== undefined) return this.#begin(call, caller, message);
    const hosted = this.#calls.get(call);
    if (hosted === undefined) return;
    if (request.isCancelled) return this.#forget(call);
    hosted.untakenBytes -= request.takenBytes;
    if (request.takenBytes > 0) this.#resume([hosted]);
    const {
      method,
      caller: { flow },
    } = hosted;
    if (method === undefined || !(request.hasMessage || request.isEnd)) return;
    const deliver = (): void => {
      if (!this.#calls.has(call)) return;
      try {
        if (request.isEnd) hosted.listener?.onEnd();
        else hosted.listener?.onMessage(method.request.decode(message));
      } catch (error) {
        this.#end(call, error);
      }
    };
    const priority = method.path.endsWith("/LeaseKeepAlive") ? "heartbeat" : "request";
    flow.run(requestCost + message.byteLength, deliver, priority);
  }

  #begin(call: number, given: IRelayedCaller, message: Uint8Array): void {
    if (this.#isLeaving) return this.#outbox.end({ call, isUndone: true, error: "it is stopping" });
    const { service, methods, admission } = this.#parts;
    const client = this.#flows.get(given.address) ?? { flow: admission.flow(given), calls: 0 };
    this.#flows.set(given.address, client);
    client.calls += 1;
    // The call may have written, so its outcome is left open.
    const cut = (): void => this.#end(call, refusal("timeout"));
    const hosted: Hosted = { caller: new HostedCaller(given, client.flow, cut), untakenBytes: 0 };
    this.#calls.set(call, hosted);
    const [method, stream] = [methods.get(given.path), service.handlers.streams.get(given.path)];
    if (method !== undefined && stream !== undefined) {
      hosted.method = method;
      return stream(this.#streamOf(call, hosted, method) as never);
    }
    this.#answer(given.path, message, hosted.caller).then(
      (parts) => {
        if (!this.#calls.has(call)) return;
        keepOnly(hosted.caller, parts);
        hosted.drop = this.#outbox.answer(call, parts, () => this.#forget(call));
      },
      (error: unknown) => this.#end(call, error),
    );
  }

  async #answer(path: string, message: Uint8Array, caller: Caller): Promise<readonly Buffer[]> {
    const { service, methods } = this.#parts;
    const [method, handler] = [methods.get(path), service.handlers.unary.get(path)];
    if (method !== undefined && handler !== undefined) {
      const answer = await admitted(caller, message.byteLength, () => {
        return handler(method.request.decode(message) as never, caller) as object;
      });
      return await inTurns(caller, encodeInSteps(method.response, this.#ofDoor(answer)));
    }
    const page = await service.pages[path]?.(new URLSearchParams(Buffer.from(message).toString()));
    if (page !== undefined) return [Buffer.from(JSON.stringify(page))];
    throw new EtcdError(StatusCode.UNIMPLEMENTED, `${path} is not supported by this door`);
  }

  #streamOf(call: number, hosted: Hosted, method: Method): StreamCall<object, object> {
    return {
      caller: hosted.caller,
      send: (message) => {
        if (!this.#calls.has(call)) return true;
        hosted.untakenBytes += this.#outbox.send(call, method, this.#ofDoor(message));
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
      hosted.caller.onGone();
      hosted.listener?.onClose();
      const { address, flow } = hosted.caller;
      const client = this.#flows.get(address);
      if (client === undefined || (client.calls -= 1) > 0) return;
      this.#flows.delete(address);
      flow.close();
    });
  }
}

/** The caller of a forwarded call. Most calls never read its signal. */
class HostedCaller implements Caller {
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
  #gone: AbortController | undefined;
  #isGone = false;

  constructor(given: IRelayedCaller, flow: Flow, cut: () => void) {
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

  get signal(): AbortSignal {
    this.#gone ??= new AbortController();
    if (this.#isGone) this.#gone.abort();
    return this.#gone.signal;
  }

  onGone(): void {
    this.#isGone = true;
    this.#gone?.abort();
  }
}
