import { readFileSync, renameSync, rmSync, unwatchFile, watchFile, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { JSONWebKeySet, JWKSCacheInput, JWTVerifyGetKey } from "jose";
import { readTextFile } from "../text-file.ts";

/** A token issuer's public keys, refreshed automatically. */
export interface IssuerKeys {
  readonly find: JWTVerifyGetKey;
  close(): void;
}

/** The source and cache of an issuer's keys. */
export interface KeySource {
  /** URL or file path of a JSON Web Key Set. */
  readonly jwks: string;
  /** File that caches keys fetched from a URL, so that a node can start while partitioned. */
  readonly cache?: string | undefined;
  readonly onFault: (error: Error) => void;
}

const refreshMs = 10 * 60_000;
/** Minimum interval between refetches triggered by an unknown key ID. */
const cooldownMs = 30_000;
const fetchMs = 5_000;
const pollMs = 2_000;

/**
 * Loads an issuer's keys. Fetched keys stay in use indefinitely while the issuer is unreachable.
 * @throws {Error} naming the file, if `jwks` is a file without a valid key set.
 */
export async function openIssuerKeys(source: KeySource): Promise<IssuerKeys> {
  return /^https?:/.test(source.jwks) ? remoteKeys(source) : fileKeys(source);
}

async function remoteKeys({ jwks, cache, onFault }: KeySource): Promise<IssuerKeys> {
  const { createRemoteJWKSet, jwksCache } = await import("jose");
  const known: JWKSCacheInput = cache === undefined ? {} : readCache(cache);
  const remote = createRemoteJWKSet(new URL(jwks), {
    cacheMaxAge: Infinity,
    cooldownDuration: cooldownMs,
    timeoutDuration: fetchMs,
    [jwksCache]: known,
  });
  let saved = known.jwks;
  const save = (): void => {
    if (cache === undefined || known.jwks === saved) return;
    saved = known.jwks;
    try {
      writeCache(cache, known);
    } catch (error) {
      onFault(new Error(`cannot save the keys from ${jwks}: ${(error as Error).message}`));
    }
  };
  const refresh = async (): Promise<void> => {
    try {
      await remote.reload();
      save();
    } catch (error) {
      onFault(new Error(`cannot refresh the keys from ${jwks}: ${(error as Error).message}`));
    }
  };
  const first = refresh();
  const find: JWTVerifyGetKey = async (header, token) => {
    // A saved key may have been withdrawn while this node was stopped.
    if (saved !== undefined) await first;
    // jose also fetches the keys by itself, for a token with an unknown key ID.
    return await remote(header, token).finally(save);
  };
  const timer = setInterval(() => void refresh(), refreshMs).unref();
  return { find, close: () => clearInterval(timer) };
}

async function fileKeys({ jwks: path, onFault }: KeySource): Promise<IssuerKeys> {
  const { createLocalJWKSet } = await import("jose");
  const read = (): JWTVerifyGetKey => {
    try {
      return createLocalJWKSet(JSON.parse(readTextFile(path)) as JSONWebKeySet);
    } catch (error) {
      throw new Error(`${path} is not a JSON web key set: ${(error as Error).message}`, {
        cause: error,
      });
    }
  };
  let current = read();
  const reload = (): void => {
    try {
      current = read();
    } catch (error) {
      onFault(error as Error);
    }
  };
  watchFile(path, { interval: pollMs, persistent: false }, reload);
  return {
    find: (header, token) => current(header, token),
    close: () => unwatchFile(path, reload),
  };
}

/** Reads the cached keys. Returns an empty cache if the file is missing or corrupt. */
function readCache(path: string): JWKSCacheInput {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as JWKSCacheInput;
  } catch {
    return {};
  }
}

/** Replaces the cached keys. If that fails, outdated keys are deleted: one may be withdrawn. */
function writeCache(path: string, keys: JWKSCacheInput): void {
  try {
    writeFileSync(`${path}.part`, JSON.stringify(keys), { mode: 0o600, flush: true });
    renameSync(`${path}.part`, path);
  } catch (error) {
    if (!isDeepStrictEqual(readCache(path).jwks, keys.jwks)) rmSync(path, { force: true });
    throw error;
  }
}
