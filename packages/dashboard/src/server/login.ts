import { TLSSocket } from "node:tls";
import { generateCookie } from "hono/cookie";
import { parse } from "hono/utils/cookie";
import { type Exchange, HttpRefusal, readBody } from "./exchange.ts";
import { digestOf, newSecret } from "./secret.ts";
import type { TokenVisit, TokenVisits } from "./token-visits.ts";
import type { VisitorApi } from "./visit.ts";

/**
 * Finds the visit that a request belongs to. The dashboard's secret selects the visit with the
 * command's own credentials, and a platform token selects a visit that uses only that token.
 * Scripts send the secret or token as a bearer token; browsers exchange it for a cookie.
 */
export class Login {
  /** The login secret, which is valid while the dashboard runs. */
  readonly secret: string = newSecret();
  #own: TokenVisit;
  readonly #tokens: TokenVisits | undefined;
  /** Digests of the single-use secrets. */
  readonly #passcodes = new Set<string>();

  /** Without `tokens`, only the secret is accepted for login. */
  constructor(own: VisitorApi, tokens: TokenVisits | undefined) {
    this.#own = { visit: own, cookie: newSecret() };
    this.#tokens = tokens;
  }

  /** Whether platform tokens are accepted for login. */
  get takesTokens(): boolean {
    return this.#tokens !== undefined;
  }

  /** Returns a single-use secret that logs in one browser. */
  newPasscode(): string {
    const passcode = newSecret();
    this.#passcodes.add(digestOf(passcode));
    return passcode;
  }

  /**
   * Returns the visit of a request's bearer token or cookie, or undefined if it has neither.
   * @throws {HttpRefusal} 401 for a wrong secret or token; 503 if a token cannot be checked.
   */
  async visitOf(exchange: Exchange): Promise<VisitorApi | undefined> {
    const [, bearer] = /^bearer +(.+)$/i.exec(exchange.req.header("authorization") ?? "") ?? [];
    if (bearer !== undefined) return (await this.#admit(bearer)).visit;
    const cookie = cookieOf(exchange);
    if (this.#isOwn(cookie)) return this.#own.visit;
    const token = this.#tokens?.tokenOf(cookie);
    return token === undefined ? undefined : (await this.#admit(token)).visit;
  }

  /**
   * Exchanges the secret in a URL for a cookie. Tokens are not accepted here, because URLs end up
   * in browser histories and logs.
   * @throws {HttpRefusal} 401 for a wrong secret.
   */
  enterByAddress(exchange: Exchange, secret: string): Response {
    if (!this.#isSecret(secret) && !this.#passcodes.delete(digestOf(secret))) {
      throw new HttpRefusal(
        401,
        "this login address is no longer valid; " +
          "use the one printed when the dashboard last started",
      );
    }
    return this.#enter(exchange, this.#own);
  }

  /**
   * Exchanges the secret or token in the login form for a cookie.
   * @throws {HttpRefusal} the same errors as `visitOf`.
   */
  async enterByForm(exchange: Exchange): Promise<Response> {
    const token = new URLSearchParams(await readBody(exchange)).get("token") ?? "";
    return this.#enter(exchange, await this.#admit(token.trim()));
  }

  /** Ends a browser's login, and with it that of all browsers with the same secret or token. */
  leave(exchange: Exchange): Response {
    this.#end(cookieOf(exchange));
    return redirectHome(exchange, undefined);
  }

  /** A browser has one cookie, so it could never log out of a login whose cookie is replaced. */
  #enter(exchange: Exchange, { cookie }: TokenVisit): Response {
    const former = cookieOf(exchange);
    if (digestOf(former) !== digestOf(cookie)) this.#end(former);
    return redirectHome(exchange, cookie);
  }

  /** Voids a cookie, and closes the pages of its visit. */
  #end(cookie: string): void {
    this.#tokens?.end(cookie);
    if (!this.#isOwn(cookie)) return;
    this.#own = { visit: this.#own.visit, cookie: newSecret() };
    this.#own.visit.endStreams();
  }

  async #admit(given: string): Promise<TokenVisit> {
    if (this.#isSecret(given)) return this.#own;
    if (this.#tokens === undefined) {
      const why =
        "a bearer token requires TLS on the platform, and TLS or loopback for the dashboard";
      throw new HttpRefusal(401, `the secret is incorrect, and ${why}`);
    }
    if (!/^[\w.~+/=-]+$/.test(given)) throw new HttpRefusal(401, "the bearer token is malformed");
    return await this.#tokens.ofToken(given);
  }

  #isOwn(cookie: string): boolean {
    return digestOf(cookie) === digestOf(this.#own.cookie);
  }

  #isSecret(given: string): boolean {
    return digestOf(given) === digestOf(this.secret);
  }
}

/** Browsers share cookies between the ports of a host, so the cookie name includes the port. */
function cookieName({ env }: Exchange): string {
  return `meridian-dashboard-${env.incoming.socket.localPort}`;
}

function cookieOf(exchange: Exchange): string {
  const name = cookieName(exchange);
  return parse(exchange.req.header("cookie") ?? "", name)[name] ?? "";
}

/** Sets or deletes the cookie, and redirects the browser to the page. */
function redirectHome(exchange: Exchange, value: string | undefined): Response {
  const { env, req } = exchange;
  const cookie = generateCookie(cookieName(exchange), value ?? "", {
    httpOnly: true,
    // With "Strict", a link from another site would open the page without its cookie.
    sameSite: "Lax",
    secure: env.incoming.socket instanceof TLSSocket || req.header("x-forwarded-proto") === "https",
    ...(value === undefined && { maxAge: 0 }),
  });
  return exchange.body(null, 303, { location: "/", "set-cookie": cookie });
}
