import type {
  AdminService,
  Encodable,
  IAuditRequest,
  IAuditResponse,
  IChangeFrame,
  IChangeAuthorityRequest,
  IChangeAuthorityResponse,
  IChangeMembersRequest,
  IChangeMembersResponse,
  IClientFrame,
  IDelayRequest,
  IDoorsRequest,
  IDoorsResponse,
  IEventsRequest,
  IEventsResponse,
  INoteEventRequest,
  INoteEventResponse,
  IRaiseRevisionsRequest,
  IRaiseRevisionsResponse,
  IReportBackupRequest,
  IReportBackupResponse,
  IRetireKeyRequest,
  IRetireKeyResponse,
  IUsageResponse,
  IEndSessionRequest,
  IEndSessionResponse,
  IExecuteResponse,
  IFinalizeUpgradeResponse,
  IFollowFrame,
  IForwardedCall,
  IWatchResponse,
  IForcePromoteRequest,
  IForcePromoteResponse,
  IHealRequest,
  IHoldLeadershipRequest,
  IHoldLeadershipResponse,
  IStandForElectionResponse,
  IInspectResponse,
  IKillRequest,
  IMembersRequest,
  IMembersResponse,
  IQuotasResponse,
  IPartitionRequest,
  IRelayFrame,
  IRequest,
  IRestartRequest,
  IServerFrame,
  ISessionsRequest,
  ISessionsResponse,
  IStatusRequest,
  IStatusResponse,
  ITopologyResponse,
  ITransferLeadershipRequest,
  ITransferLeadershipResponse,
} from "@meridian/wire";
import type { ChannelConnector } from "./channel-connector.ts";
import type { Caller, FrameHandler, FrameStream } from "./streams/stream.ts";

/** A call's deadline and cancellation signal. */
export interface CallOptions {
  /** Time until the deadline, which is also sent to the server. Defaults to 10 seconds. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}

/**
 * A client's connection to one node. It connects on first use, and reconnects if the connection is
 * lost. All rejections, and all errors passed to `onClose`, are MeridianErrors. Their code is the
 * server's own, or REGION_UNAVAILABLE (with the cause) if the server cannot be reached, DEADLINE if
 * the deadline passed, and UNKNOWN otherwise.
 */
export interface Channel {
  /** The host:port with which the channel was opened. */
  readonly address: string;
  session(handler: FrameHandler<IServerFrame>): FrameStream<Encodable<IClientFrame>>;
  follow(handler: FrameHandler<IChangeFrame>): FrameStream<Encodable<IFollowFrame>>;
  relay(handler: FrameHandler<IRelayFrame>): FrameStream<Encodable<IRelayFrame>>;
  execute(request: Encodable<IRequest>, options?: CallOptions): Promise<IExecuteResponse>;
  /** Passes a client's call on. A refusal of the operation is an error in the response. */
  forward(call: Encodable<IForwardedCall>, options?: CallOptions): Promise<IExecuteResponse>;
  forwardWatch(handler: FrameHandler<IWatchResponse>): FrameStream<Encodable<IForwardedCall>>;
  /** Passes a caller's encoded calls and streams on to this node, a member of `cluster`. */
  passOn(cluster: string, caller: Caller): Pick<ChannelConnector, "call" | "open">;
  status(options?: CallOptions, request?: IStatusRequest): Promise<IStatusResponse>;
  topology(options?: CallOptions): Promise<ITopologyResponse>;
  quotas(options?: CallOptions): Promise<IQuotasResponse>;
  doors(options?: CallOptions, request?: IDoorsRequest): Promise<IDoorsResponse>;
  audit(request: Encodable<IAuditRequest>, options?: CallOptions): Promise<IAuditResponse>;
  usage(options?: CallOptions): Promise<IUsageResponse>;
  /** Calls any method of the Admin service with a request of the matching type. */
  admin(method: keyof typeof AdminService, request: object, options?: CallOptions): Promise<object>;
  events(request: Encodable<IEventsRequest>, options?: CallOptions): Promise<IEventsResponse>;
  noteEvent(
    request: Encodable<INoteEventRequest>,
    options?: CallOptions,
  ): Promise<INoteEventResponse>;
  /** Asks a voter to promote its group by force. The request is sent at most once. */
  forcePromote(
    request: Encodable<IForcePromoteRequest>,
    options?: CallOptions,
  ): Promise<IForcePromoteResponse>;
  transferLeadership(
    request: Encodable<ITransferLeadershipRequest>,
    options?: CallOptions,
  ): Promise<ITransferLeadershipResponse>;
  members(options?: CallOptions, known?: IMembersRequest): Promise<IMembersResponse>;
  changeMembers(
    request: Encodable<IChangeMembersRequest>,
    options?: CallOptions,
  ): Promise<IChangeMembersResponse>;
  holdLeadership(
    request: Encodable<IHoldLeadershipRequest>,
    options?: CallOptions,
  ): Promise<IHoldLeadershipResponse>;
  changeAuthority(
    request: Encodable<IChangeAuthorityRequest>,
    options?: CallOptions,
  ): Promise<IChangeAuthorityResponse>;
  raiseRevisions(
    request: Encodable<IRaiseRevisionsRequest>,
    options?: CallOptions,
  ): Promise<IRaiseRevisionsResponse>;
  reportBackup(
    request: Encodable<IReportBackupRequest>,
    options?: CallOptions,
  ): Promise<IReportBackupResponse>;
  retireKey(
    request: Encodable<IRetireKeyRequest>,
    options?: CallOptions,
  ): Promise<IRetireKeyResponse>;
  finalizeUpgrade(options?: CallOptions): Promise<IFinalizeUpgradeResponse>;
  standForElection(options?: CallOptions): Promise<IStandForElectionResponse>;
  sessions(request: Encodable<ISessionsRequest>, options?: CallOptions): Promise<ISessionsResponse>;
  endSession(
    request: Encodable<IEndSessionRequest>,
    options?: CallOptions,
  ): Promise<IEndSessionResponse>;
  readonly platform: PlatformCalls;
  /** Ends all streams and calls immediately. */
  close(): void;
}

/** The calls of the LocalPlatform service. */
export interface PlatformCalls {
  inspect(options?: CallOptions): Promise<IInspectResponse>;
  kill(request: Encodable<IKillRequest>, options?: CallOptions): Promise<IInspectResponse>;
  restart(request: Encodable<IRestartRequest>, options?: CallOptions): Promise<IInspectResponse>;
  partition(
    request: Encodable<IPartitionRequest>,
    options?: CallOptions,
  ): Promise<IInspectResponse>;
  heal(request: Encodable<IHealRequest>, options?: CallOptions): Promise<IInspectResponse>;
  delay(request: Encodable<IDelayRequest>, options?: CallOptions): Promise<IInspectResponse>;
}
