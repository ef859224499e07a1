import type { FleetErrorCode } from "@meridian/fleet";
import type { MigrationErrorCode } from "@meridian/migrate";
import type { MeridianErrorCode } from "@meridian/wire";

/** Exit code of a `meridian` process. Scripts rely on these numbers. */
export type ExitCode = 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8;

/** Maps each kind of outcome to its exit code. */
export const exitCodes: {
  readonly ok: 0;
  readonly failure: 1;
  readonly usage: 2;
  readonly unavailable: 3;
  readonly noNode: 4;
  readonly conflict: 5;
  readonly denied: 6;
  readonly consistency: 7;
  readonly partial: 8;
} = {
  ok: 0,
  failure: 1,
  usage: 2,
  unavailable: 3,
  noNode: 4,
  conflict: 5,
  denied: 6,
  consistency: 7,
  partial: 8,
};

/**
 * Maps a platform error to an exit code. A strict operation in a region cut off from the global
 * tier exits with code 7 (consistency), not 3 (unavailable), because the region still serves weaker
 * reads.
 */
export function exitCodeOf(code: MeridianErrorCode): ExitCode {
  switch (code) {
    case "BAD_PATH":
    case "BAD_ARGUMENTS":
      return exitCodes.usage;
    case "NO_NODE":
      return exitCodes.noNode;
    case "NODE_EXISTS":
    case "BAD_VERSION":
    case "NOT_EMPTY":
    case "NO_CHILDREN_FOR_EPHEMERALS":
    case "CHANGE_REFUSED":
    case "CHANGE_EARLY":
      return exitCodes.conflict;
    case "PERMISSION_DENIED":
    case "UNAUTHENTICATED":
    case "RESIDENCY_DENIED":
      return exitCodes.denied;
    case "GLOBAL_UNAVAILABLE":
    case "STALE":
    case "CAUSALITY_LOST":
      return exitCodes.consistency;
    case "REGION_UNAVAILABLE":
    case "NOT_LEADER":
    case "OVERLOADED":
    case "DEADLINE":
    case "UNKNOWN":
      return exitCodes.unavailable;
    case "TOO_LARGE":
    case "QUOTA_EXCEEDED":
    case "SESSION_EXPIRED":
    case "SESSION_MOVED":
    case "FORKED":
    case "COMPACTED":
    case "MOVED":
    case "UNSUPPORTED":
    case "CORRUPT":
      return exitCodes.failure;
  }
}

/** Exit codes for errors thrown by the command's libraries, keyed by error name and code. */
const libraryExitCodes: Readonly<Record<string, Readonly<Record<string, ExitCode>>>> = {
  MigrationError: {
    IO: exitCodes.unavailable,
    CONFLICT: exitCodes.conflict,
    REGION_UNAVAILABLE: exitCodes.unavailable,
    DEADLINE: exitCodes.unavailable,
    PERMISSION_DENIED: exitCodes.denied,
    TAKEN_OVER: exitCodes.conflict,
    INTERRUPTED: exitCodes.failure,
  } satisfies Record<MigrationErrorCode, ExitCode>,
  FleetError: {
    IN_USE: exitCodes.conflict,
    NOT_WHOLE: exitCodes.unavailable,
    REGION_UNAVAILABLE: exitCodes.unavailable,
    DEADLINE: exitCodes.unavailable,
    CHANGE_REFUSED: exitCodes.conflict,
    ABORTED: exitCodes.failure,
    FAILED: exitCodes.failure,
  } satisfies Record<FleetErrorCode, ExitCode>,
};

/** Maps an error that comes from neither the platform nor the command itself to an exit code. */
export function libraryExitCode(name: string, code: string): ExitCode {
  if (code === "BAD_ARGUMENTS") return exitCodes.usage;
  if (code === "INCOMPLETE") return exitCodes.partial;
  return libraryExitCodes[name]?.[code] ?? exitCodes.failure;
}
