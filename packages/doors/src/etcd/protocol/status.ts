import { type ClusterView, isCostText, notAdmitted, type Refusal } from "@meridian/serving";
import type { MeridianErrorCode } from "@meridian/wire";

/** The gRPC status codes that the door returns. */
export const StatusCode = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  UNAUTHENTICATED: 16,
} as const;

type Limit = Pick<Refusal, "message" | "hint">;

/** An etcd-compatible error. Clients match on both its code and its message. */
export class EtcdError extends Error {
  override readonly name = "EtcdError";
  readonly code: number;
  /** The equivalent error code in Meridian's protocol, for metrics and traces. */
  readonly meridianCode: MeridianErrorCode;
  /** For a lack of space, the node's own refusal. etcd's text does not name the limit. */
  readonly limit: Limit | undefined;

  constructor(
    code: number,
    message: string,
    options?: ErrorOptions & {
      readonly meridianCode?: MeridianErrorCode | undefined;
      readonly limit?: Limit | undefined;
    },
  ) {
    super(message, options);
    this.code = code;
    this.meridianCode = options?.meridianCode ?? byStatus.get(code) ?? "BAD_ARGUMENTS";
    this.limit = options?.limit;
  }
}

const { INVALID_ARGUMENT, NOT_FOUND, OUT_OF_RANGE, FAILED_PRECONDITION, UNAVAILABLE } = StatusCode;

/** The errors that etcd defines, by cause. */
export type RefusalReason =
  | "emptyKey"
  | "keyNotFound"
  | "valueProvided"
  | "leaseProvided"
  | "tooManyOperations"
  | "duplicateKey"
  | "invalidSort"
  | "compacted"
  | "futureRevision"
  | "noSpace"
  | "leaseNotFound"
  | "leaseExists"
  | "leaseTooLong"
  | "memberNotFound"
  | "memberExists"
  | "badTransferee"
  | "notLeader"
  | "requestTooLarge"
  | "tooManyRequests"
  | "noLeader"
  | "leaderChanged"
  | "leaderFailed"
  | "stopped"
  | "timeout"
  | "rootUserMissing"
  | "rootRoleMissing"
  | "userExists"
  | "userEmpty"
  | "userNotFound"
  | "roleExists"
  | "roleNotFound"
  | "roleEmpty"
  | "authFailed"
  | "permissionDenied"
  | "permissionNotGiven"
  | "roleNotGranted"
  | "permissionNotGranted"
  | "authNotEnabled"
  | "invalidToken"
  | "invalidManagement";

const texts: Readonly<Record<RefusalReason, readonly [code: number, text: string]>> = {
  emptyKey: [INVALID_ARGUMENT, "key is not provided"],
  keyNotFound: [INVALID_ARGUMENT, "key not found"],
  valueProvided: [INVALID_ARGUMENT, "value is provided"],
  leaseProvided: [INVALID_ARGUMENT, "lease is provided"],
  tooManyOperations: [INVALID_ARGUMENT, "too many operations in txn request"],
  duplicateKey: [INVALID_ARGUMENT, "duplicate key given in txn request"],
  invalidSort: [INVALID_ARGUMENT, "invalid sort option"],
  compacted: [OUT_OF_RANGE, "mvcc: required revision has been compacted"],
  futureRevision: [OUT_OF_RANGE, "mvcc: required revision is a future revision"],
  noSpace: [StatusCode.RESOURCE_EXHAUSTED, "mvcc: database space exceeded"],
  leaseNotFound: [NOT_FOUND, "requested lease not found"],
  leaseExists: [FAILED_PRECONDITION, "lease already exists"],
  leaseTooLong: [OUT_OF_RANGE, "too large lease TTL"],
  memberNotFound: [NOT_FOUND, "member not found"],
  memberExists: [FAILED_PRECONDITION, "member ID already exist"],
  badTransferee: [FAILED_PRECONDITION, "bad leader transferee"],
  notLeader: [FAILED_PRECONDITION, "not leader"],
  requestTooLarge: [INVALID_ARGUMENT, "request is too large"],
  tooManyRequests: [StatusCode.RESOURCE_EXHAUSTED, "too many requests"],
  noLeader: [UNAVAILABLE, "no leader"],
  leaderChanged: [UNAVAILABLE, "leader changed"],
  leaderFailed: [UNAVAILABLE, "request timed out, possibly due to previous leader failure"],
  stopped: [UNAVAILABLE, "server stopped"],
  timeout: [UNAVAILABLE, "request timed out"],
  rootUserMissing: [FAILED_PRECONDITION, "root user does not exist"],
  rootRoleMissing: [FAILED_PRECONDITION, "root user does not have root role"],
  userExists: [FAILED_PRECONDITION, "user name already exists"],
  userEmpty: [INVALID_ARGUMENT, "user name is empty"],
  userNotFound: [FAILED_PRECONDITION, "user name not found"],
  roleExists: [FAILED_PRECONDITION, "role name already exists"],
  roleNotFound: [FAILED_PRECONDITION, "role name not found"],
  roleEmpty: [INVALID_ARGUMENT, "role name is empty"],
  authFailed: [INVALID_ARGUMENT, "authentication failed, invalid user ID or password"],
  permissionDenied: [StatusCode.PERMISSION_DENIED, "permission denied"],
  permissionNotGiven: [INVALID_ARGUMENT, "permission not given"],
  roleNotGranted: [FAILED_PRECONDITION, "role is not granted to the user"],
  permissionNotGranted: [FAILED_PRECONDITION, "permission is not granted to the role"],
  authNotEnabled: [FAILED_PRECONDITION, "authentication is not enabled"],
  invalidToken: [StatusCode.UNAUTHENTICATED, "invalid auth token"],
  invalidManagement: [INVALID_ARGUMENT, "invalid auth management"],
};

/** Meridian's error codes that have an etcd equivalent. */
const reasons: readonly (readonly [MeridianErrorCode, RefusalReason])[] = [
  ["NO_NODE", "keyNotFound"],
  ["SESSION_EXPIRED", "leaseNotFound"],
  ["TOO_LARGE", "requestTooLarge"],
  ["QUOTA_EXCEEDED", "noSpace"],
  ["OVERLOADED", "tooManyRequests"],
  ["NOT_LEADER", "noLeader"],
  ["GLOBAL_UNAVAILABLE", "noLeader"],
  ["UNKNOWN", "timeout"],
  ["COMPACTED", "compacted"],
  ["PERMISSION_DENIED", "permissionDenied"],
  ["UNAUTHENTICATED", "authFailed"],
  ["UNAUTHENTICATED", "userEmpty"],
];

const byStatus = new Map<number, MeridianErrorCode>([
  [StatusCode.PERMISSION_DENIED, "PERMISSION_DENIED"],
  [StatusCode.UNAUTHENTICATED, "UNAUTHENTICATED"],
  [StatusCode.UNIMPLEMENTED, "UNSUPPORTED"],
  [UNAVAILABLE, "REGION_UNAVAILABLE"],
]);

/** Creates one of etcd's predefined errors. */
export function refusal(reason: RefusalReason): EtcdError {
  return reason === "tooManyRequests" ? tooManyRequests : errorFor(reason);
}

/** A flood gets thousands of these a second, and a new stack trace costs more than a request. */
const tooManyRequests = errorFor("tooManyRequests");

function errorFor(reason: RefusalReason, limit?: Limit): EtcdError {
  const [code, text] = texts[reason];
  const [meridianCode] = reasons.find(([, known]) => known === reason) ?? [];
  return new EtcdError(code, `etcdserver: ${text}`, { meridianCode, limit });
}

/** The error for a request that etcd serves and the door does not. */
export function unsupported(what: string, remedy: string): EtcdError {
  return new EtcdError(StatusCode.UNIMPLEMENTED, `meridian: ${what} is not supported; ${remedy}`);
}

/** The error for a request that etcd would try, and that is too large for this node. */
export function beyondHeap(message: string): EtcdError {
  const options = { meridianCode: "TOO_LARGE" } as const;
  return new EtcdError(StatusCode.RESOURCE_EXHAUSTED, `meridian: ${message}`, options);
}

/** Converts a node's refusal to an error, using etcd's equivalent if there is one. */
export function errorOfRefusal(refused: Limit & Pick<Refusal, "code">): EtcdError {
  const { code, message } = refused;
  if (isCostText(message)) return beyondHeap(message);
  const [, reason] = reasons.find(([known]) => known === code) ?? [];
  if (reason === "noSpace") return errorFor(reason, refused);
  if (reason !== undefined) return refusal(reason);
  const status = code === "BAD_PATH" ? INVALID_ARGUMENT : FAILED_PRECONDITION;
  return new EtcdError(status, `meridian: ${message}`, { meridianCode: code });
}

/**
 * The error returned while a node's tree is unreadable. It is distinct from `no leader`, which
 * makes etcd's Go client abandon a watch instead of reopening it.
 */
export function unreadable(node: ClusterView): EtcdError {
  const { code, message } = notAdmitted(node);
  return new EtcdError(UNAVAILABLE, `meridian: ${message}`, { meridianCode: code });
}

/** The code that identifies an error in metrics and traces. */
export function meridianCodeOf(error: unknown): MeridianErrorCode {
  return error instanceof EtcdError ? error.meridianCode : "UNKNOWN";
}

/** See `EtcdError.limit`. */
export function limitOf(error: unknown): Limit | undefined {
  return error instanceof EtcdError ? error.limit : undefined;
}

const movedText = "meridian: the store has moved: try again";

/** The error for a call that was not carried out, because its store has moved to another home. */
export function moved(): EtcdError {
  return new EtcdError(UNAVAILABLE, movedText, { meridianCode: "NOT_LEADER" });
}

/** Whether an error comes from `moved`. */
export function isMoved(error: unknown): boolean {
  return error instanceof EtcdError && error.message === movedText;
}
