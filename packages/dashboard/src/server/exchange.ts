import type { HttpBindings } from "@hono/node-server";
import type { Context, MiddlewareHandler } from "hono";
import type { ContentfulStatusCode } from "hono/utils/http-status";

/** What the routes know besides the request: Node's own request and response. */
export interface NodeEnv {
  Bindings: HttpBindings;
}

/** An HTTP request and its response. */
export type Exchange = Pick<Context<NodeEnv>, "req" | "env" | "json" | "body">;

/** A refused request. The server responds with the status and `{ error: message }`. */
export class HttpRefusal extends Error {
  override readonly name = "HttpRefusal";
  readonly status: ContentfulStatusCode;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    status: ContentfulStatusCode,
    message: string,
    headers: Readonly<Record<string, string>> = {},
  ) {
    super(message);
    this.status = status;
    this.headers = status === 401 ? { ...headers, "www-authenticate": "Bearer" } : headers;
  }
}

const bodyBytesMax = 64 * 1024;

/** @throws {HttpRefusal} 405 if the request's method is not in `methods`. */
export function requireMethod({ req }: Exchange, ...methods: readonly string[]): void {
  if (methods.includes(req.method)) return;
  const message = `${req.path} accepts ${methods.join(" or ")}, not ${req.method}`;
  throw new HttpRefusal(405, message, { allow: methods.join(", ") });
}

/** Lets only requests with `method` pass. Hono's own routing would answer 404, and admit HEAD. */
export function only(method: "GET" | "POST"): MiddlewareHandler<NodeEnv> {
  return (exchange, next) => {
    requireMethod(exchange, method);
    return next();
  };
}

/**
 * Reads the body of a request as text. Hono's `bodyLimit` works only if the process's global
 * `Request` is replaced.
 * @throws {HttpRefusal} 413 if it exceeds 64 KiB.
 */
export async function readBody({ env: { incoming } }: Exchange): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of incoming.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += part.byteLength;
    if (bytes > bodyBytesMax) {
      const message = `the request is larger than ${bodyBytesMax} bytes`;
      throw new HttpRefusal(413, message, { connection: "close" });
    }
    parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

/**
 * Reads the JSON object in the body of a request. An empty body is an empty object.
 * @throws {HttpRefusal} 400 for any other body, and the same errors as `readBody`.
 */
export async function readJson(exchange: Exchange): Promise<object> {
  const body = await readBody(exchange);
  let value: unknown;
  try {
    value = JSON.parse(body === "" ? "{}" : body);
  } catch (error) {
    throw new HttpRefusal(400, `expected a JSON object: ${(error as Error).message}`);
  }
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value;
  throw new HttpRefusal(400, "expected a JSON object");
}
