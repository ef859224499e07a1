export type { CallOptions, Channel, PlatformCalls } from "./channel.ts";
export { afterDelay, type TransportClock } from "./clock.ts";
export { machineNames } from "./names/machine-names.ts";
export { openChannel, type ChannelOptions } from "./grpc/channel.ts";
export type { ClientTls, RenewedTls, Tls } from "./grpc/credentials/certificates.ts";
export { renewedCertificates } from "./grpc/credentials/renewed-certificates.ts";
export { WINDOW_BYTES } from "./grpc/client-options.ts";
export { createPeerTransport } from "./grpc/peer-transport.ts";
export { DoorPort } from "./grpc/admission/door-port.ts";
export {
  createSocketServer,
  ownerOfSocket,
  type PortSecurity,
  type SocketOwner,
  type SocketServerOptions,
} from "./grpc/admission/socket-server.ts";
export { type DenyList, type Holder, identityOfPem } from "./identity/certificate-holder.ts";
export type { IdentityRule } from "./identity/identity-mapping.ts";
export { type TokenVerifier, UndecidedToken } from "./identity/token-verifier.ts";
export type { OnRefusal, Refusal } from "./grpc/admission/refusal.ts";
export { serve, type ServeOptions, type Server } from "./grpc/server.ts";
export type { NameBook } from "./names/name-book.ts";
export type { Charge, LedgerHost } from "./ledger/charge.ts";
export { Ledger } from "./ledger/ledger.ts";
export { poolOf } from "./ledger/resources.ts";
export type { Holding, Payer, Resource, ResourceUse } from "./ledger/resources.ts";
export type { ConnectionAccount } from "./ports/connection-account.ts";
export {
  chargeOutput,
  connectionAccount,
  guardPort,
  httpPortRules,
  inTurnOf,
} from "./ports/guarded-port.ts";
export { type Reader, ReadGate } from "./ports/read-gate.ts";
export { readerOf } from "./grpc/internals.ts";
export { openFiles, openFilesMax } from "./ports/open-files.ts";
export {
  type Identity,
  identityOfNames,
  type IdentityRole,
  identityUri,
  isIdentityPart,
  parseIdentity,
} from "./identity/identity.ts";
export { runForwarded } from "./forwarded-call.ts";
export { overloadOf } from "./grpc/charges/call-charge.ts";
export { InputAccount, type UnfinishedMessage } from "./input-account.ts";
export { SERVER_LIMITS, type ServerLimits } from "./limits.ts";
export { ListenError, portInUse } from "./listen-error.ts";
export { Neighbours } from "./peers/neighbours.ts";
export { Packer, unpack } from "./peers/packing.ts";
export type {
  Forward,
  ForwardAnswer,
  LivenessAnswer,
  LivenessReport,
  OriginAge,
  OutgoingSnapshot,
  PeerCounts,
  PeerFrame,
  PeerHandler,
  PeerMessage,
  PeerTransport,
  TakenPosition,
  TracedEntry,
} from "./peers/peer.ts";
export { MemoryNetwork, type MemoryServing } from "./memory/network.ts";
export type { LinkState } from "./memory/pipe.ts";
export { decodeConfiguration, encodeConfiguration } from "./peers/peer-codec.ts";
export type {
  AdminHandlers,
  BackupHandlers,
  CoordinationHandlers,
  EventHandlers,
  Eventually,
  Executed,
  ForwardedHandlers,
  ManagementHandlers,
  MembershipHandlers,
  OverviewHandlers,
  PeerIdentity,
  PeerMember,
  PlatformHandlers,
  RecipeHandlers,
  Referral,
  Services,
  StoreHandlers,
  WatchHandler,
  WatchStream,
  ZoneHandlers,
} from "./service.ts";
export { saysDeparted, saysSuperseded } from "./peers/foreign-peer.ts";
export { OpenRequests } from "./streams/open-requests.ts";
export type { AcceptedStream, Caller, FrameHandler, FrameStream } from "./streams/stream.ts";
export {
  type AdmissionControl,
  freeHolding,
  admitAll,
  type AnswerMemory,
  type Flow,
  type FlowOwner,
  largeAnswerBytes,
  largeMessageBytes,
  requestCost,
  type Reservation,
} from "./flow.ts";
export { decompress } from "./grpc/input/compressed-input.ts";
export { admitBody, holdInput, isInputHeld } from "./grpc/input/held-input.ts";
export { checkInvariant, crash, invariant } from "./invariant.ts";
export { framedParts, frameOf, prefixBytes } from "./grpc/message-stream.ts";
export { OpenStreams, streamsAtFirst } from "./grpc/open-streams.ts";
export { narrowWindowBytes, StreamWindow } from "./grpc/input/stream-window.ts";
export { chargeWaitingInput } from "./grpc/input/waiting-input.ts";
export { renewWornOut } from "./grpc/long-lives.ts";
export { BegunMessage } from "./grpc/input/begun-message.ts";
export { methodRefusal } from "./identity/method-guard.ts";
export type { CallRule } from "./calls/call-rule.ts";
export { methodRules } from "./calls/method-rules.ts";
export { isWrite, type RequestKind, requestRules, ruleOfRequest } from "./calls/request-rules.ts";
export { answerCall } from "./calls/coordination-calls.ts";
export { managementMethods } from "./service.ts";
export { secureContextOf } from "./grpc/credentials/secure-context.ts";
export { PATIENT_CONNECT_MS } from "./grpc/connecting.ts";
export type { Detours } from "./detours/detours.ts";
export { Suspensions } from "./suspensions.ts";
export { ListeningClock } from "./liveness/listening-clock.ts";
export { patienceMsMin, Suspicion } from "./liveness/suspicion.ts";
export { isSuperseded, Picker } from "./liveness/picker.ts";
export { type Contact, isSilence, type Report, type Endpoint } from "./liveness/contact.ts";
export { silentMs } from "./liveness/inquiry.ts";
export { Liveness } from "./liveness/liveness.ts";
export { Delays } from "./liveness/delays.ts";
export { retries, Retry } from "./liveness/retry.ts";
export { Watchdog, type WatchdogOptions } from "./liveness/watchdog.ts";
export { firstAnswer } from "./liveness/first-answer.ts";
export { resumableMs } from "./snapshots/snapshot-arrival.ts";
