import {
  AdminService,
  ChangesService,
  CoordinationService,
  LocalPlatformService,
  MeridianError,
  type MeridianErrorOptions,
  PeerService,
  type Encodable,
  type Method,
} from "@meridian/wire";
import type { ByteStream } from "./streams/byte-stream.ts";
import type { CallRule } from "./calls/call-rule.ts";
import { ruleOfMethod } from "./calls/method-rules.ts";
import { ruleOfRequest } from "./calls/request-rules.ts";
import { inDoubtIfSent, withoutConnection } from "./calls/unsent-calls.ts";
import type { CallOptions, Channel, PlatformCalls } from "./channel.ts";
import type { ChannelConnector } from "./channel-connector.ts";
import { DetourConnector } from "./detours/detour-connector.ts";
import { RefusedConnector } from "./refused-connector.ts";
import { FramedStream, tooLarge } from "./streams/framed-stream.ts";
import type { FrameHandler } from "./streams/stream.ts";

const DEADLINE_MS = 10_000;

/** Implements `Channel` on top of any connector. */
export class ConnectedChannel implements Channel {
  readonly address: string;
  readonly platform: PlatformCalls;
  readonly #connector: ChannelConnector;
  readonly #messageBytesMax: number;
  #closed = false;

  constructor(address: string, connector: ChannelConnector, messageBytesMax: number) {
    this.address = address;
    this.#connector = connector;
    this.#messageBytesMax = messageBytesMax;
    this.platform = this.#platformCalls();
  }

  session: Channel["session"] = (handler) => this.#open(CoordinationService.session, handler);

  follow: Channel["follow"] = (handler) => this.#open(ChangesService.follow, handler);

  relay: Channel["relay"] = (handler) => this.#open(PeerService.relay, handler);

  execute: Channel["execute"] = (request, options) =>
    this.#call(CoordinationService.execute, { request }, options, ruleOfRequest(request));

  forward: Channel["forward"] = (call, options) => this.#call(PeerService.forward, call, options);

  forwardWatch: Channel["forwardWatch"] = (handler) =>
    this.#open(PeerService.forwardWatch, handler);

  passOn: Channel["passOn"] = (cluster, caller) => {
    const connector = this.#closed ? new RefusedConnector(closed()) : this.#connector;
    const detour = new DetourConnector(connector, cluster, caller);
    return {
      open: (path) => detour.open(path),
      call: (path, request, options) =>
        detour.call(path, request, options).catch((error: unknown) => {
          throw failureOf(error, options.once);
        }),
    };
  };

  status: Channel["status"] = (options, request) =>
    this.#call(AdminService.status, request ?? {}, options);

  topology: Channel["topology"] = (options) =>
    this.#call(AdminService.topology, { withGroups: true }, options);

  doors: Channel["doors"] = (options, request) =>
    this.#call(AdminService.doors, request ?? {}, options);

  audit: Channel["audit"] = (request, options) => this.#call(AdminService.audit, request, options);

  admin: Channel["admin"] = (method, request, options) =>
    this.#call<object, object>(AdminService[method] as Method<object, object>, request, options);

  usage: Channel["usage"] = (options) => this.#call(AdminService.usage, {}, options);

  events: Channel["events"] = (request, options) =>
    this.#call(AdminService.events, request, options);

  noteEvent: Channel["noteEvent"] = (request, options) =>
    this.#call(AdminService.noteEvent, request, options);

  quotas: Channel["quotas"] = (options) => this.#call(AdminService.quotas, {}, options);

  forcePromote: Channel["forcePromote"] = (request, options) =>
    this.#call(AdminService.forcePromote, request, options);

  transferLeadership: Channel["transferLeadership"] = (request, options) =>
    this.#call(AdminService.transferLeadership, request, options);

  members: Channel["members"] = (options, known) =>
    this.#call(AdminService.members, known ?? {}, options);

  changeMembers: Channel["changeMembers"] = (request, options) =>
    this.#call(AdminService.changeMembers, request, options);

  holdLeadership: Channel["holdLeadership"] = (request, options) =>
    this.#call(AdminService.holdLeadership, request, options);

  changeAuthority: Channel["changeAuthority"] = (request, options) =>
    this.#call(AdminService.changeAuthority, request, options);

  raiseRevisions: Channel["raiseRevisions"] = (request, options) =>
    this.#call(AdminService.raiseRevisions, request, options);
  reportBackup: Channel["reportBackup"] = (request, options) =>
    this.#call(AdminService.reportBackup, request, options);

  retireKey: Channel["retireKey"] = (request, options) =>
    this.#call(AdminService.retireKey, request, options);

  finalizeUpgrade: Channel["finalizeUpgrade"] = (options) =>
    this.#call(AdminService.finalizeUpgrade, {}, options);

  standForElection: Channel["standForElection"] = (options) =>
    this.#call(AdminService.standForElection, {}, options);

  sessions: Channel["sessions"] = (request, options) =>
    this.#call(AdminService.sessions, request, options);

  endSession: Channel["endSession"] = (request, options) =>
    this.#call(AdminService.endSession, request, options);

  close(): void {
    this.#closed = true;
    this.#connector.close();
  }

  #platformCalls(): PlatformCalls {
    const { inspect, kill, restart, partition, heal, delay } = LocalPlatformService;
    return {
      inspect: (options) => this.#call(inspect, {}, options),
      kill: (request, options) => this.#call(kill, request, options),
      restart: (request, options) => this.#call(restart, request, options),
      partition: (request, options) => this.#call(partition, request, options),
      heal: (request, options) => this.#call(heal, request, options),
      delay: (request, options) => this.#call(delay, request, options),
    };
  }

  #open<Out, In>(
    { path, request: outgoing, response: incoming }: Method<Out, In>,
    handler: FrameHandler<In>,
  ): FramedStream<In, Out> {
    const messageBytesMax = this.#messageBytesMax;
    const shape = { incoming, outgoing, messageBytesMax, side: "client" } as const;
    const bytes = this.#closed ? CLOSED_STREAM : this.#connector.open(path);
    const stream = new FramedStream(bytes, shape);
    stream.receive(handler);
    return stream;
  }

  async #call<Request, Response>(
    { path, request, response }: Method<Request, Response>,
    message: Encodable<Request>,
    { deadlineMs = DEADLINE_MS, signal }: CallOptions = {},
    { resend }: CallRule = ruleOfMethod(path),
  ): Promise<Response> {
    const once = resend !== "freely";
    const bytes = request.encode(message);
    const refusal = tooLarge(bytes, request.name, this.#messageBytesMax);
    if (refusal !== undefined) throw refusal;
    if (signal?.aborted === true) throw givenUp(signal, { isUnsent: true });
    if (this.#closed) throw closed();
    let answer: Buffer;
    try {
      answer = await this.#connector.call(path, bytes, { deadlineMs, signal, once });
    } catch (error) {
      throw failureOf(error, once);
    }
    try {
      return response.decode(answer);
    } catch (cause) {
      throw new MeridianError("CORRUPT", "the response cannot be decoded", { cause });
    }
  }
}

function failureOf(error: unknown, once: boolean): unknown {
  return once && error instanceof MeridianError ? inDoubtIfSent(error) : error;
}

function closed(): MeridianError {
  const description = `${withoutConnection}: the channel is closed`;
  return new MeridianError("REGION_UNAVAILABLE", description, { isUnsent: true });
}

/** The stream that a closed channel returns. It has already ended. */
const CLOSED_STREAM: ByteStream = {
  bufferedBytes: 0,
  listen: (events) => queueMicrotask(() => events.ended(closed())),
  write: () => undefined,
  end: () => undefined,
  abort: () => undefined,
  defer: (task) => queueMicrotask(task),
};

/** The error for a call that was cancelled by its caller. */
export function givenUp(
  signal: AbortSignal,
  { isUnsent }: MeridianErrorOptions = {},
): MeridianError {
  const options = { cause: signal.reason as unknown, isUnsent };
  return new MeridianError("UNKNOWN", "cancelled by the caller", options);
}

/** The error for a call that its caller's deadline has ended. */
export function overdue(description: string): MeridianError {
  return new MeridianError("DEADLINE", description);
}
