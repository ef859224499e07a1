import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import { type Exchange, HttpRefusal, readBody, requireMethod } from "./exchange.ts";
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
  readonly #own: TokenVisit;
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
  async visitOf(request: IncomingMessage): Promise<VisitorApi | undefined> {
    const [, bearer] = /^bearer +(.+)$/i.exec(request.headers.authorization ?? "") ?? [];
    if (bearer !== undefined) return (await this.#admit(bearer)).visit;
    const cookie = cookieOf(request);
    if (digestOf(cookie) === digestOf(this.#own.cookie)) return this.#own.visit;
    const token = this.#tokens?.tokenOf(cookie);
    return token === undefined ? undefined : (await this.#admit(token)).visit;
  }

  /**
   * Exchanges the secret in a URL for a cookie. Tokens are not accepted here, because URLs end up
   * in browser histories and logs.
   * @throws {HttpRefusal} 401 for a wrong secret.
   */
  enterByAddress(exchange: Exchange, secret: string): void {
    if (!this.#isSecret(secret) && !this.#passcodes.delete(digestOf(secret))) {
      throw new HttpRefusal(
        401,
        "this login address is no longer valid; " +
          "use the one printed when the dashboard last started",
      );
    }
    redirectHome(exchange, this.#own.cookie);
  }

  /**
   * Exchanges the secret or token in the login form for a cookie.
   * @throws {HttpRefusal} the same errors as `visitOf`.
   */
  async enterByForm(exchange: Exchange): Promise<void> {
    requireMethod(exchange, "POST");
    const token = new URLSearchParams(await readBody(exchange.request)).get("token") ?? "";
    redirectHome(exchange, (await this.#admit(token.trim())).cookie);
  }

  /** Deletes a browser's cookie. For a token login, this ends the visit in all browsers. */
  leave(exchange: Exchange): void {
    requireMethod(exchange, "POST");
    this.#tokens?.end(cookieOf(exchange.request));
    redirectHome(exchange, undefined);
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

  #isSecret(given: string): boolean {
    return digestOf(given) === digestOf(this.secret);
  }
}

/** Browsers share cookies between the ports of a host, so the cookie name includes the port. */
function cookieName({ socket }: IncomingMessage): string {
  return `meridian-dashboard-${socket.localPort}`;
}

function cookieOf(request: IncomingMessage): string {
  const start = `${cookieName(request)}=`;
  const cookies = (request.headers.cookie ?? "").split(/; */);
  return cookies.find((cookie) => cookie.startsWith(start))?.slice(start.length) ?? "";
}

/** Sets or deletes the cookie, and redirects the browser to the page. */
function redirectHome({ request, response }: Exchange, cookie: string | undefined): void {
  const isEncrypted =
    request.socket instanceof TLSSocket || request.headers["x-forwarded-proto"] === "https";
  // With "Strict", a link from another site would open the page without its cookie.
  const parts = [`${cookieName(request)}=${cookie ?? ""}`, "Path=/", "HttpOnly", "SameSite=Lax"];
  if (isEncrypted) parts.push("Secure");
  if (cookie === undefined) parts.push("Max-Age=0");
  response.writeHead(303, { location: "/", "set-cookie": parts.join("; ") }).end();
}
