import {
  describeHolder,
  InputError,
  OperatorError,
  parseAddress,
  portHolder,
} from "@meridian/input";
import { NoBetterCopyError } from "@meridian/replica";

import type { NodeConfig } from "../config/node-config.ts";

/**
 * Thrown when a node cannot start or continue: its port is in use, or its data directory is
 * unusable.
 */
export class StartError extends OperatorError {
  override readonly name = "StartError";
}

/** Adds an explanation and advice to a node's fatal error. Unknown errors pass through. */
export function startFailure(config: NodeConfig, cause: unknown): unknown {
  if (!(cause instanceof Error)) return cause;
  if (isPortTaken(cause)) return portTaken(config, cause);
  if (cause.name === "ListenError" || isListening(cause)) return cannotListen(config, cause);
  const what = `${config.node}: data directory ${config.data}`;
  const fail = (code: string, message: string): StartError =>
    new StartError(code, `${what} ${message}`, { cause });
  if (cause.name === "AdmissionError") return fail("WIPED", `was rejected: ${cause.message}`);
  if (cause.name === "LostClusterError") return fail("LOST", cause.message);
  if (cause instanceof NoBetterCopyError) {
    return fail("CORRUPT", `is damaged: ${cause.message}. ${noBetterCopyAdvice}`);
  }
  if (cause.name !== "StorageError") return cause;
  switch ((cause as Error & { code?: string }).code) {
    case "IN_USE":
      return fail("IN_USE", "is in use by another process; give each process its own directory");
    case "WRONG_IDENTITY":
      return fail("WRONG_IDENTITY", `belongs to another node or cluster: ${cause.message}`);
    case "SEALED": {
      const [, what = ""] = cause.message.split("] ");
      return fail(
        "SEALED",
        `cannot be opened: ${what}; add it to the file named by \`encryption.keys\``,
      );
    }
    case "LATER_FORMAT": {
      const [, what = ""] = cause.message.split("] ");
      const advice = "Nothing was changed: start that release again, or restore a backup";
      return fail("LATER_FORMAT", `was written by a later release: ${what}. ${advice}`);
    }
    case "FULL":
      return fail("FULL", `is on a full disk: ${cause.message}`);
    case "CORRUPT":
    case "MISSING":
    case "NO_SNAPSHOT":
      return fail(
        "CORRUPT",
        `is damaged: ${cause.message}. Refusing to start. Keep the directory ` +
          "for diagnosis, and restore the node from a backup, or remove it from " +
          "its cluster and add it as a new member",
      );
    case undefined:
    default:
      return fail("IO", `cannot be read or written: ${cause.message}`);
  }
}

const noBetterCopyAdvice =
  "Refusing to start; nothing was changed. Start the other members: once they have a leader, " +
  "start this one again, and it repairs itself. If most voters are damaged, run " +
  "`meridian member recover` on an intact one. If all are, keep the directories for diagnosis, " +
  "and start every node on an empty one with --restore and a backup";

function cannotListen(config: NodeConfig, cause: Error): InputError {
  const { code } = cause as Error & { readonly code: string };
  const { key, address } = listenerOf(config, cause);
  const why = listenFaults[code] ?? `the operating system returned ${code}`;
  const message = `${config.node}: cannot listen on ${address}: ${why}; change \`${key}\``;
  return new InputError(message, { cause });
}

/** Explanations of listen failures, by system error code. */
const listenFaults: Readonly<Record<string, string>> = {
  EACCES: "binding a port below 1024 requires privileges",
  EADDRNOTAVAIL: "the address is not assigned to this machine",
  ENOTFOUND: "the host name does not resolve",
  UNKNOWN: "the host name does not resolve",
};

function isPortTaken(error: Error): boolean {
  return (error as Error & { code?: unknown }).code === "EADDRINUSE";
}

/** Whether an error comes from the `listen` system call, on the metrics port or a door's port. */
function isListening(error: Error): boolean {
  return (error as Error & { syscall?: unknown }).syscall === "listen";
}

function portTaken(config: NodeConfig, cause: Error): StartError {
  const { key, address } = listenerOf(config, cause);
  const holder = describeHolder(portHolder(parseAddress(address)?.port ?? 0));
  const message =
    `${config.node}: ${address} is already in use${holder}; ` + `free it or change \`${key}\``;
  return new StartError("PORT_IN_USE", message, { cause });
}

/** Returns the address that an error refers to, and its configuration key. */
function listenerOf(
  { listen, metrics, doors }: NodeConfig,
  cause: Error,
): { readonly key: string; readonly address: string } {
  const { port } = cause as Error & { readonly port?: number };
  const others = {
    "metrics.listen": metrics?.listen,
    "doors.zookeeper.listen": doors.zookeeper?.listen,
    "doors.etcd.listen": doors.etcd?.listen,
  };
  if (port !== undefined && parseAddress(listen)?.port !== port) {
    for (const [key, address = ""] of Object.entries(others)) {
      if (parseAddress(address)?.port === port) return { key, address };
    }
  }
  return { key: "listen", address: listen };
}
