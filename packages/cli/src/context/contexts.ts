import { homedir } from "node:os";
import { dirname, join } from "node:path";

import {
  decodeText,
  makeDirectory,
  nearest,
  parseJson,
  readWholeFile,
  replaceFile,
} from "@meridian/input";

import type { CallerFiles } from "../connection/certificates.ts";
import { usageError } from "../failure/command-error.ts";
import { variable } from "../text/empty-values.ts";

/** A platform's saved address and credentials. */
export interface Context {
  /** Comma-separated list of host:port addresses. */
  readonly endpoints?: string | undefined;
  /** Absolute path of a topology file, as an alternative to `endpoints`. */
  readonly topology?: string | undefined;
  readonly region?: string | undefined;
  /** Absolute paths of the TLS files. */
  readonly tls?: CallerFiles | undefined;
  /** Absolute path of the file with the caller's token. */
  readonly tokenFile?: string | undefined;
}

/** A user's contexts, and which one is current. */
export interface Contexts {
  readonly current?: string | undefined;
  readonly contexts: Readonly<Record<string, Context>>;
}

/**
 * Path of the contexts file: `$MERIDIAN_CONTEXTS`, or else a file in the user's configuration
 * directory. Undefined for a user without a home directory, as is common in containers.
 */
function contextsFile(): string | undefined {
  const named = variable("MERIDIAN_CONTEXTS");
  if (named !== undefined) return named;
  const { XDG_CONFIG_HOME: home = "" } = process.env;
  try {
    return join(home === "" ? join(homedir(), ".config") : home, "meridian", "contexts.json");
  } catch {
    return undefined;
  }
}

/** Reads the contexts. Returns an empty set if the file does not exist. */
export function readContexts(file: string | undefined = contextsFile()): Contexts {
  if (file === undefined) return { contexts: {} };
  let text: string;
  try {
    text = decodeText(readWholeFile(file));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return { contexts: {} };
    throw usageError(`cannot read ${file}: ${(error as Error).message}`);
  }
  let value: Partial<Contexts>;
  try {
    value = parseJson(text) as Partial<Contexts>;
  } catch (error) {
    throw usageError(`${file} cannot be read as JSON: ${(error as Error).message}`);
  }
  if (typeof value?.contexts !== "object" || value.contexts === null) {
    throw usageError(
      `${file} is not a valid contexts file; move it aside and add the contexts again`,
    );
  }
  for (const [name, context] of Object.entries(value.contexts)) checkContext(file, name, context);
  return { ...value, contexts: value.contexts };
}

/** Validates a context, because the file may have been edited by hand. */
function checkContext(file: string, name: string, context: Context | null): void {
  if (typeof context !== "object" || context === null) {
    throw usageError(`${file}: contexts.${name}: expected an object`);
  }
  for (const key of ["endpoints", "topology", "region", "tokenFile"] as const) {
    if (context[key] === undefined || typeof context[key] === "string") continue;
    const form = key === "endpoints" ? "text such as host:port,host:port" : "text";
    throw usageError(`${file}: contexts.${name}.${key}: expected ${form}`);
  }
}

/** Replaces the contexts file atomically. */
export function writeContexts(contexts: Contexts, file: string | undefined = contextsFile()): void {
  if (file === undefined) {
    throw usageError("this user has no home directory for contexts; set HOME or MERIDIAN_CONTEXTS");
  }
  makeDirectory(dirname(file), 0o700);
  replaceFile(file, `${JSON.stringify(contexts, undefined, 2)}\n`, 0o600);
}

/**
 * Finds a context by name.
 * @throws {CommandError} a usage error if it does not exist.
 */
export function findContext({ contexts }: Contexts, name: string): Context {
  if (Object.hasOwn(contexts, name)) return contexts[name] ?? {};
  const names = Object.keys(contexts);
  const guess = nearest(name, names);
  const there =
    names.length === 0 ? "no contexts are defined" : `available contexts: ${names.join(", ")}`;
  const tail = guess === undefined ? there : `did you mean ${guess}?`;
  throw usageError(`unknown context ${name}; ${tail}`);
}
