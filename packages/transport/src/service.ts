import type {
  AdminService,
  Encodable,
  IFollowEventsRequest,
  IPlatformEvents,
  IAddGroupRequest,
  IAddRegionRequest,
  IAuditRequest,
  IAuditResponse,
  ICallOptions,
  IChangeAuthorityRequest,
  IChangeAuthorityResponse,
  IChangeFrame,
  IChangeMembersRequest,
  IChangeMembersResponse,
  IClientFrame,
  IDelayRequest,
  ICreateStoreRequest,
  IDiagnosticsResponse,
  IDoorsResponse,
  IRemoveStoreRequest,
  IRestoreStoreRequest,
  IRestoreStoreResponse,
  ISetStoreRequest,
  IStoreWorkRequest,
  IStoreWorkResponse,
  IStore,
  IStoreFacts,
  IStoreFactsRequest,
  IStoresRequest,
  IStoresResponse,
  IEndSessionRequest,
  IEndSessionResponse,
  IEventsRequest,
  IEventsResponse,
  IFinalizeUpgradeResponse,
  IFollowFrame,
  IForcePromoteRequest,
  IForcePromoteResponse,
  IForwardedCall,
  IHealRequest,
  IHoldLeadershipRequest,
  IHoldLeadershipResponse,
  IInspectResponse,
  IKillRequest,
  IMeetResponse,
  IMembersRequest,
  IMembersResponse,
  IMoveZoneRequest,
  INoteEventRequest,
  INoteEventResponse,
  IPartitionRequest,
  IPeerHello,
  IPlanZoneRequest,
  IPutZoneRequest,
  IQuotasResponse,
  IRaiseRevisionsRequest,
  IRaiseRevisionsResponse,
  IRefoundRequest,
  IRefoundResponse,
  IRegionChange,
  IRelayFrame,
  IRemoveGroupRequest,
  IRemoveRegionRequest,
  IRemoveZoneRequest,
  IRequest,
  IResponse,
  IRestartRequest,
  IRetireKeyRequest,
  IRetireKeyResponse,
  IServerFrame,
  ISessionsRequest,
  ISessionsResponse,
  ISetLogLevelRequest,
  ISetLogLevelResponse,
  IStandForElectionRequest,
  IStandForElectionResponse,
  IStatusResponse,
  IStoreReports,
  ITopologyResponse,
  ITransferLeadershipRequest,
  ITransferLeadershipResponse,
  IUsageRequest,
  IUsageResponse,
  IWatch,
  IWatchResponse,
  IWelcome,
  IZoneMove,
  IZonePlan,
  IZonesRequest,
  IZonesResponse,
  Method,
  RecipesService,
} from "@meridian/wire";
import type { Detours } from "./detours/detours.ts";
import type { AdmissionControl } from "./flow.ts";
import type { PeerHandler } from "./peers/peer.ts";
import type { Acceptor, Caller, FrameStream } from "./streams/stream.ts";

/** A value, or a promise of it. A rejection with a MeridianError reaches the caller unchanged. */
export type Eventually<T> = T | Promise<T>;

/** Accepts session streams on the server. */
type SessionAcceptor = Acceptor<IClientFrame, Encodable<IServerFrame>>;

/** Accepts change streams on the server. */
type FollowAcceptor = Acceptor<IFollowFrame, Encodable<IChangeFrame>>;

/** The result of one operation without a session. */
export interface Executed {
  /** The response. If it has an `error`, the caller receives that as a gRPC error with details. */
  readonly response: Encodable<IResponse>;
  readonly servedBy: Encodable<IWelcome>;
  /** The causal token of the response or refusal. Only a node's router adds it. */
  readonly token?: string;
}

/** A watch opened by its own call, without a session. `onClose` fires once, when it ends. */
export interface WatchHandler {
  /** Called when the operating system has accepted all sent data. */
  onDrain?(): void;
  onClose(error: Error | undefined): void;
}

/** The handlers of the Coordination service. */
export interface CoordinationHandlers {
  readonly session: SessionAcceptor;
  /**
   * Schedules when calls start and large requests are read. By default, both happen immediately.
   */
  readonly admission?: AdmissionControl | undefined;
  /**
   * Executes one operation without a session. `caller.signal` aborts when the caller disconnects.
   */
  execute(request: IRequest, caller: Caller, options?: ICallOptions): Eventually<Executed>;
  /** Opens a watch without a session. `stream.close` ends it. */
  watch(watch: IWatch, stream: WatchStream, caller: Caller, options?: ICallOptions): WatchHandler;
  /** Serves the calls that other nodes forward. It is part of the Peer service. */
  readonly forwarded?: ForwardedHandlers;
  /** Returns the number of calls that wait for another cluster. */
  readonly forwardedCount?: () => number;
}

/** The sending half of a watch without a session. */
export type WatchStream = FrameStream<Encodable<IWatchResponse>>;

/** The handlers for clients' calls that another node received. `sender` is that node. */
export interface ForwardedHandlers {
  execute(call: IForwardedCall, sender: Caller): Eventually<Executed>;
  readonly watch: Acceptor<IForwardedCall, Encodable<IWatchResponse>>;
}

type Handler<M> =
  M extends Method<infer In, infer Out>
    ? (request: In, caller: Caller) => Promise<Encodable<Out>>
    : never;

/** The handlers of the Recipes service. */
export type RecipeHandlers = {
  readonly [Name in keyof typeof RecipesService]: Handler<(typeof RecipesService)[Name]>;
};

type Admin = typeof AdminService;

/** The methods of the Admin service that read and write znodes with the caller's permissions. */
export const managementMethods = [
  "listQuotas",
  "setQuota",
  "removeQuota",
  "getAccessRules",
  "grantAccess",
  "revokeAccess",
  "testAccess",
  "auditWrites",
  "listRevocations",
  "revokeCertificate",
  "reinstateCertificate",
  "issueToken",
  "listTokens",
  "revokeToken",
  "listHomes",
  "getHome",
  "createHome",
  "moveHome",
  "listJournal",
  "restoreJournalEntry",
  "listProvisionalWrites",
] as const;

/** The handlers of `managementMethods`. */
export type ManagementHandlers = {
  readonly [Name in (typeof managementMethods)[number]]: Handler<Admin[Name]>;
};

/** Handlers for the Admin service's methods that ask all nodes of the platform. */
export interface OverviewHandlers {
  readonly status: Handler<Admin["platformStatus"]>;
  /** The next message is requested once the caller has read the last one. */
  readonly events: (
    request: IFollowEventsRequest,
    caller: Caller,
  ) => AsyncIterable<Encodable<IPlatformEvents>>;
}

/** The handlers of the Changes service. */
interface ChangesHandlers {
  readonly follow: FollowAcceptor;
}

/**
 * Identifies a member. Foreign peers are refused: members of another cluster or incarnation, and
 * senders that address a different node.
 */
export interface PeerIdentity {
  readonly cluster: string;
  readonly incarnation: number;
  readonly node: string;
  /** Address of the member as host:port, which it sends to peers when it connects. */
  readonly address?: string | undefined;
}

/** A member of a group that accepts streams from its peers on this server. */
export interface PeerMember {
  readonly identity: PeerIdentity;
  readonly handler: PeerHandler;
  /**
   * A random id created with this member's data. A peer that has a different birth id for this
   * member is refused.
   */
  readonly birth?: string;
  /**
   * Called when a peer has a different birth id for this member, which means that this member's
   * data was lost or replaced.
   */
  onOtherBirth?(hello: IPeerHello): void;
  /** Whether the member's data is new, and its peers have not admitted it yet. */
  isNew?(): boolean;
  /** Called when the stream of a foreign peer is refused. The owner counts these refusals. */
  onForeignPeer?(reason: string): void;
  /** Called when a peer connects. `address` is its advertised address, or empty if it has none. */
  onHello?(from: string, address: string): void;
  /** A member's region, if known. The node's certificate must name the same region. */
  regionOf?(node: string): string | undefined;
  /** Whether a node was removed from the group. Its streams are then refused with that reason. */
  hasLeft?(node: string): boolean;
  /** Called when a new member introduces itself with its birth id. */
  meet?(from: string, birth: string): Eventually<Encodable<IMeetResponse>>;
  /**
   * Called when a member of an abandoned incarnation introduces itself. The response names the
   * incarnation that replaced it.
   */
  meetFormer?(from: string): Eventually<Encodable<IMeetResponse>>;
  /**
   * Called when a voter of the same group asks whether this member is willing to begin the next
   * incarnation, or instructs it to do so.
   */
  refound?(from: string, request: IRefoundRequest): Eventually<Encodable<IRefoundResponse>>;
}

/** Handlers for the Admin service's event methods. */
export interface EventHandlers {
  list(request: IEventsRequest, caller: Caller): Eventually<Encodable<IEventsResponse>>;
  note(request: INoteEventRequest, caller: Caller): Eventually<Encodable<INoteEventResponse>>;
}

/** Handlers for the Admin service's methods for debugging. */
export interface DebugHandlers {
  diagnostics(caller: Caller): Eventually<Encodable<IDiagnosticsResponse>>;
  setLogLevel(
    request: ISetLogLevelRequest,
    caller: Caller,
  ): Eventually<Encodable<ISetLogLevelResponse>>;
}

/** The handlers of the Admin service. */
export interface AdminHandlers {
  status(caller: Caller): Eventually<Encodable<IStatusResponse>>;
  topology(caller: Caller): Eventually<Encodable<ITopologyResponse>>;
  transferLeadership(
    request: ITransferLeadershipRequest,
    caller: Caller,
  ): Eventually<Encodable<ITransferLeadershipResponse>>;
  /** Lists the quotas. Present on members with a tree. */
  quotas?(caller: Caller): Eventually<Encodable<IQuotasResponse>>;
  /** Lists the doors. Present on nodes with doors for clients of other systems. */
  doors?(caller: Caller): Eventually<Encodable<IDoorsResponse>>;
  /** Reports on the stores that a caller may read. Present on members with data. */
  storeReports?(caller: Caller): Encodable<IStoreReports>;
  /** Lists audit records. Present on nodes that keep them. */
  audit?(request: IAuditRequest, caller: Caller): Eventually<Encodable<IAuditResponse>>;
  /** The methods for debugging. Present on servers; otherwise they are not served. */
  readonly debug?: DebugHandlers;
  /** Reports usage. Present on nodes that meter their work; otherwise the method is not served. */
  readonly usage?: (
    caller: Caller,
    request?: IUsageRequest,
  ) => Eventually<Encodable<IUsageResponse>>;
  /** The event methods. Present on nodes that keep events; otherwise they are not served. */
  readonly events?: EventHandlers;
  /** Makes this member start an election. Present on members of a group. */
  standForElection?(
    request: IStandForElectionRequest,
    caller: Caller,
  ): Eventually<Encodable<IStandForElectionResponse>>;
  /** Handles the `ChangeAuthority` method. Present on members of a region. */
  readonly changeAuthority?: (
    request: IChangeAuthorityRequest,
    caller: Caller,
  ) => Eventually<Encodable<IChangeAuthorityResponse>>;
  /** Raises the cluster's revisions. Present on members that store data. */
  readonly raiseRevisions?: (
    request: IRaiseRevisionsRequest,
    caller: Caller,
  ) => Eventually<Encodable<IRaiseRevisionsResponse>>;
  /** Handles the `RetireKey` method. Present on members. */
  readonly retireKey?: (
    request: IRetireKeyRequest,
    caller: Caller,
  ) => Eventually<Encodable<IRetireKeyResponse>>;
  /** Promotes the group by force. Present on voters of a group. */
  forcePromote?(
    request: IForcePromoteRequest,
    caller: Caller,
  ): Eventually<Encodable<IForcePromoteResponse>>;
  /** The membership methods. Present on members of a group; otherwise they are not served. */
  readonly membership?: MembershipHandlers;
  /** The zone methods. Present on nodes that change zones; otherwise they are not served. */
  readonly zones?: ZoneHandlers;
  /** The methods for stores. Present wherever the zone methods are. */
  readonly stores?: StoreHandlers;
  /** The session methods. Present on members with a tree; otherwise they are not served. */
  readonly roster?: RosterHandlers;
  /** Present on members with a tree. */
  readonly backups?: BackupHandlers;
  /** Present on nodes with a tree. */
  readonly management?: ManagementHandlers;
  /** Present on nodes that call other nodes. */
  readonly overview?: OverviewHandlers;
  /** Names a node that serves a method, if this node's role does not. */
  readonly referral?: (method: keyof Admin) => Promise<Referral | undefined>;
}

/** Where to call a method instead. */
export interface Referral {
  /** The remedy, as a clause. */
  readonly text: string;
  /** The host:port to call, or "" if the platform has no such node. */
  readonly address: string;
}

/** Handlers for the Admin service's zone and region methods. */
export interface ZoneHandlers {
  list(request: IZonesRequest, caller: Caller): Eventually<Encodable<IZonesResponse>>;
  plan(request: IPlanZoneRequest, caller: Caller): Eventually<Encodable<IZonePlan>>;
  put(request: IPutZoneRequest, caller: Caller): Eventually<Encodable<IZonePlan>>;
  remove(request: IRemoveZoneRequest, caller: Caller): Eventually<Encodable<IZonePlan>>;
  move(request: IMoveZoneRequest, caller: Caller): Eventually<Encodable<IZoneMove>>;
  addRegion(request: IAddRegionRequest, caller: Caller): Eventually<Encodable<IRegionChange>>;
  addGroup(request: IAddGroupRequest, caller: Caller): Eventually<Encodable<IRegionChange>>;
  removeGroup(request: IRemoveGroupRequest, caller: Caller): Eventually<Encodable<IRegionChange>>;
  removeRegion(request: IRemoveRegionRequest, caller: Caller): Eventually<Encodable<IRegionChange>>;
}

/** Handlers for the Admin service's methods for stores. */
export interface StoreHandlers {
  list(request: IStoresRequest, caller: Caller): Eventually<Encodable<IStoresResponse>>;
  measure(request: IStoreFactsRequest, caller: Caller): Eventually<Encodable<IStoreFacts>>;
  create(request: ICreateStoreRequest, caller: Caller): Eventually<Encodable<IStore>>;
  remove(request: IRemoveStoreRequest, caller: Caller): Eventually<Encodable<IStore>>;
  planRemoval(request: IRemoveStoreRequest, caller: Caller): Eventually<Encodable<IStore>>;
  work(request: IStoreWorkRequest, caller: Caller): Eventually<Encodable<IStoreWorkResponse>>;
  set(request: ISetStoreRequest, caller: Caller): Eventually<Encodable<IStore>>;
  restore(
    request: IRestoreStoreRequest,
    caller: Caller,
  ): Eventually<Encodable<IRestoreStoreResponse>>;
}

/** Handlers for the Admin service's methods that record continuous backups. */
export interface BackupHandlers {
  readonly report: Handler<Admin["reportBackup"]>;
  readonly forget: Handler<Admin["forgetBackup"]>;
}

/** Handlers for the Admin service's session methods, on members with a tree. */
export interface RosterHandlers {
  list(request: ISessionsRequest, caller: Caller): Eventually<Encodable<ISessionsResponse>>;
  end(request: IEndSessionRequest, caller: Caller): Eventually<Encodable<IEndSessionResponse>>;
}

/** Handlers for the Admin service's membership methods, on members of a group. */
export interface MembershipHandlers {
  members(caller: Caller, known?: IMembersRequest): Eventually<Encodable<IMembersResponse>>;
  changeMembers(
    request: IChangeMembersRequest,
    caller: Caller,
  ): Eventually<Encodable<IChangeMembersResponse>>;
  holdLeadership(
    request: IHoldLeadershipRequest,
    caller: Caller,
  ): Eventually<Encodable<IHoldLeadershipResponse>>;
  finalizeUpgrade(caller: Caller): Eventually<Encodable<IFinalizeUpgradeResponse>>;
}

/** The handlers of the LocalPlatform service, for the supervisor of a local platform. */
export interface PlatformHandlers {
  inspect(caller: Caller): Eventually<Encodable<IInspectResponse>>;
  kill(request: IKillRequest, caller: Caller): Eventually<Encodable<IInspectResponse>>;
  restart(request: IRestartRequest, caller: Caller): Eventually<Encodable<IInspectResponse>>;
  partition(request: IPartitionRequest, caller: Caller): Eventually<Encodable<IInspectResponse>>;
  heal(request: IHealRequest, caller: Caller): Eventually<Encodable<IInspectResponse>>;
  delay(request: IDelayRequest, caller: Caller): Eventually<Encodable<IInspectResponse>>;
}

/** All services of one node. A service without handlers is not served. */
export interface Services {
  readonly coordination?: CoordinationHandlers;
  readonly recipes?: RecipeHandlers | undefined;
  readonly changes?: ChangesHandlers;
  /**
   * Members by cluster. The map is read for every new stream, so members can be added and removed.
   */
  readonly peers?: ReadonlyMap<string, PeerMember>;
  /** Accepts connections relayed by the doors of other nodes. It is part of the Peer service. */
  readonly relay?: Acceptor<IRelayFrame, Encodable<IRelayFrame>>;
  readonly detours?: Detours;
  readonly admin?: AdminHandlers;
  readonly platform?: PlatformHandlers;
}
