import { HttpRefusal } from "./exchange.ts";
import type { Platform } from "./platform.ts";
import { digestOf, newSecret } from "./secret.ts";
import { VisitorApi, type VisitRules } from "./visit.ts";

/** Access to the platform with a visitor's own token. */
export interface TokenAccess {
  /**
   * Resolves with the reason why the platform refuses a token, if any. Rejects if no node responds.
   */
  refusalOf(token: string): Promise<string | undefined>;
  /** Returns access to the platform with the token, and without the dashboard's credentials. */
  platformOf(token: string): Platform;
}

/** The visit of a token's owner. */
export interface TokenVisit {
  readonly visit: VisitorApi;
  /** Identifies the token to a browser, which never stores the token itself. */
  readonly cookie: string;
}

interface Entry extends TokenVisit {
  readonly token: string;
  usedAtMs: number;
  acceptedAtMs: number;
}

/** How long a successful token check is cached. */
const acceptedMs = 2_000;
const sweepMs = 1_000;
/** Idle timeout for a visit that has no requests and no open page. */
const idleMs = 15 * 60_000;
const visitsMax = 64;
/** Maximum concurrent checks of unknown tokens. Anonymous callers can trigger these checks. */
const newChecksMax = 8;

/** The visits of token owners. A visit ends when the platform refuses its token. */
export class TokenVisits {
  readonly #access: TokenAccess;
  readonly #rules: VisitRules;
  readonly #onFault: (error: unknown) => void;
  /** Entries by token digest. `#byCookie` has the same entries by cookie digest. */
  readonly #byToken = new Map<string, Entry>();
  readonly #byCookie = new Map<string, Entry>();
  /** Checks in progress, by the digest of their token. */
  readonly #checks = new Map<string, Promise<Entry>>();
  readonly #sweep = setInterval(() => this.#endStale(), sweepMs).unref();
  #isClosed = false;

  constructor(access: TokenAccess, rules: VisitRules, onFault: (error: unknown) => void) {
    this.#access = access;
    this.#rules = rules;
    this.#onFault = onFault;
  }

  /**
   * Returns the visit of a token, starting one if needed.
   * @throws {HttpRefusal} 401 if the platform refuses the token; 503 if no node responds or a
   *   limit is reached.
   */
  async ofToken(token: string): Promise<TokenVisit> {
    const entry = await this.#accepted(token);
    entry.usedAtMs = performance.now();
    return entry;
  }

  /** Returns the token that a cookie identifies, while its visit lasts. */
  tokenOf(cookie: string): string | undefined {
    return this.#byCookie.get(digestOf(cookie))?.token;
  }

  /** Ends the visit of a cookie, if there is one. */
  end(cookie: string): void {
    const entry = this.#byCookie.get(digestOf(cookie));
    if (entry !== undefined) this.#end(entry);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#sweep);
    await Promise.all([...this.#byToken.values()].map(({ visit }) => visit.close()));
  }

  async #accepted(token: string): Promise<Entry> {
    const key = digestOf(token);
    const known = this.#byToken.get(key);
    if (known !== undefined && performance.now() - known.acceptedAtMs < acceptedMs) return known;
    const running = this.#checks.get(key);
    if (running !== undefined) return await running;
    const unknown = [...this.#checks.keys()].filter((each) => !this.#byToken.has(each));
    if (known === undefined && unknown.length >= newChecksMax) {
      throw new HttpRefusal(503, `${newChecksMax} logins are in progress; try again`);
    }
    const check = this.#check(token, key).finally(() => this.#checks.delete(key));
    this.#checks.set(key, check);
    return await check;
  }

  async #check(token: string, key: string): Promise<Entry> {
    const refusal = await this.#access.refusalOf(token).catch((error: Error) => {
      throw new HttpRefusal(503, `the bearer token cannot be checked: ${error.message}`);
    });
    const known = this.#byToken.get(key);
    if (refusal !== undefined) {
      if (known !== undefined) this.#end(known);
      throw new HttpRefusal(401, refusal);
    }
    const entry = known ?? this.#begin(token);
    entry.acceptedAtMs = performance.now();
    return entry;
  }

  #begin(token: string): Entry {
    if (this.#isClosed) throw new HttpRefusal(503, "the dashboard is stopping");
    if (this.#byToken.size >= visitsMax) {
      throw new HttpRefusal(
        503,
        `the limit of ${visitsMax} logged-in bearer tokens has been reached`,
      );
    }
    const visit = new VisitorApi(this.#access.platformOf(token), "token", this.#rules);
    const nowMs = performance.now();
    const entry = { visit, token, cookie: newSecret(), usedAtMs: nowMs, acceptedAtMs: nowMs };
    this.#byToken.set(digestOf(token), entry);
    this.#byCookie.set(digestOf(entry.cookie), entry);
    return entry;
  }

  #end({ token, cookie, visit }: Entry): void {
    this.#byToken.delete(digestOf(token));
    this.#byCookie.delete(digestOf(cookie));
    visit.close().catch(this.#onFault);
  }

  /**
   * Ends idle visits, and rechecks the tokens of open pages, because streams make no new requests.
   */
  #endStale(): void {
    for (const entry of this.#byToken.values()) {
      if (entry.visit.isWatched) {
        this.ofToken(entry.token).catch((error: unknown) => {
          // A refused token has already ended its visit. If no node responds, the page reports
          // that.
          if (!(error instanceof HttpRefusal)) this.#onFault(error);
        });
      } else if (performance.now() - entry.usedAtMs > idleMs) {
        this.#end(entry);
      }
    }
  }
}
