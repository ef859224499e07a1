import { readFileSync, renameSync, rmSync, unwatchFile, watchFile, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { UndecidedToken } from "@meridian/transport";
import type * as Jose from "jose";
import type { JSONWebKeySet, JWKSCacheInput, JWTVerifyGetKey } from "jose";
import { readTextFile } from "../text-file.ts";

/** A token issuer's public keys, refreshed automatically. */
export interface IssuerKeys {
  /** Throws `UndecidedToken` for an unknown key that the issuer has not denied. */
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
/** The same after a fetch has failed. */
const retryMs = 2_000;
/** Maximum number of unknown key IDs that are remembered from one fetch to the next. */
const wantedMax = 1_000;
const fetchMs = 5_000;
const pollMs = 2_000;

/**
 * Loads an issuer's keys. Fetched keys stay in use indefinitely while the issuer is unreachable.
 * @throws {Error} naming the file, if `jwks` is a file without a valid key set.
 */
export async function openIssuerKeys(source: KeySource): Promise<IssuerKeys> {
  const jose = await import("jose");
  return /^https?:/.test(source.jwks) ? new RemoteKeys(jose, source) : fileKeys(jose, source);
}

/**
 * The keys at a URL. A key that the node lacks may be new, so it counts as unknown only once a
 * fetch has ended after a token named it.
 */
class RemoteKeys implements IssuerKeys {
  readonly #jose: typeof Jose;
  readonly #source: KeySource;
  /** jose writes each fetched set into this. */
  readonly #known: JWKSCacheInput;
  readonly #remote: ReturnType<typeof Jose.createRemoteJWKSet>;
  readonly #timer: NodeJS.Timeout;
  readonly #started: Promise<void> | undefined;
  #current: JWTVerifyGetKey;
  #fetching: Promise<void> | undefined;
  #fetchedAtMs = -Infinity;
  /** Why the last fetch failed, if it did. */
  #failure: string | undefined;
  /** Key IDs that tokens have named since the last successful fetch, and those before it. */
  #wanted = new Set<unknown>();
  #answered = new Set<unknown>();

  constructor(jose: typeof Jose, source: KeySource) {
    const { jwks, cache, onFault } = source;
    this.#jose = jose;
    this.#source = source;
    this.#known = cache === undefined ? {} : readCache(cache);
    this.#remote = jose.createRemoteJWKSet(new URL(jwks), {
      cacheMaxAge: Infinity,
      timeoutDuration: fetchMs,
      [jose.jwksCache]: this.#known,
    });
    const saved = this.#remote.jwks();
    this.#current = finderOf(jose, saved ?? { keys: [] });
    const refresh = async (): Promise<void> => {
      await this.#fetch();
      if (this.#failure !== undefined) onFault(new Error(this.#failure));
    };
    const first = refresh();
    // A saved key may have been withdrawn while this node was stopped.
    this.#started = saved && first;
    this.#timer = setInterval(() => void refresh(), refreshMs).unref();
  }

  readonly find: JWTVerifyGetKey = async (header, token) => {
    const { JWKSNoMatchingKey } = this.#jose.errors;
    const kid = typeof header.kid === "string" ? header.kid.slice(0, 200) : undefined;
    const lookUp = async () => {
      try {
        return await this.#current(header, token);
      } catch (error) {
        if (error instanceof JWKSNoMatchingKey) return undefined;
        throw error;
      }
    };
    if (this.#wanted.size < wantedMax) this.#wanted.add(kid);
    await this.#started;
    let key = await lookUp();
    if (key === undefined && this.#mayFetch()) key = await this.#fetch().then(lookUp);
    if (key !== undefined) return key;
    if (this.#failure === undefined && this.#answered.has(kid)) throw new JWKSNoMatchingKey();
    const next = `asks ${this.#source.jwks} again within ${cooldownMs / 1_000} s`;
    throw new UndecidedToken(`this node has no such key, and ${this.#failure ?? next}`);
  };

  close(): void {
    clearInterval(this.#timer);
  }

  #mayFetch(): boolean {
    const pauseMs = this.#failure === undefined ? cooldownMs : retryMs;
    return this.#fetching !== undefined || Math.abs(Date.now() - this.#fetchedAtMs) >= pauseMs;
  }

  /** Fetches the keys, or joins the fetch under way. Never rejects. */
  #fetch(): Promise<void> {
    this.#fetching ??= this.#remote
      .reload()
      .then(() => this.#adopt())
      .catch(({ message }: Error) => {
        this.#failure = `cannot fetch the keys from ${this.#source.jwks}: ${message}`;
      })
      .finally(() => {
        this.#fetching = undefined;
        this.#fetchedAtMs = Date.now();
      });
    return this.#fetching;
  }

  #adopt(): void {
    const { jwks, cache, onFault } = this.#source;
    this.#current = finderOf(this.#jose, this.#remote.jwks() ?? { keys: [] });
    this.#failure = undefined;
    this.#answered = this.#wanted;
    this.#wanted = new Set();
    try {
      if (cache !== undefined) writeCache(cache, this.#known);
    } catch (error) {
      onFault(new Error(`cannot save the keys from ${jwks}: ${(error as Error).message}`));
    }
  }
}

/** Looks keys up in a set. jose takes only those for `sig`, which SPIFFE calls `jwt-svid`. */
function finderOf(jose: typeof Jose, set: JSONWebKeySet): JWTVerifyGetKey {
  const { keys } = jose.createLocalJWKSet(set).jwks();
  const usable = keys.map((key) => (key.use === "jwt-svid" ? { ...key, use: "sig" } : key));
  return jose.createLocalJWKSet({ keys: usable });
}

function fileKeys(jose: typeof Jose, { jwks: path, onFault }: KeySource): IssuerKeys {
  const read = (): JWTVerifyGetKey => {
    try {
      return finderOf(jose, JSON.parse(readTextFile(path)) as JSONWebKeySet);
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
