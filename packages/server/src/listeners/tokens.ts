import { InputError } from "@meridian/input";
import type { TokenBook } from "@meridian/security";
import { type IssuedToken, parseIssuedTokens } from "@meridian/security/issued-tokens";
import type { Clock } from "@meridian/serving";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "../observability/log.ts";

/**
 * Opens the verifier for callers' tokens, or returns undefined if tokens are not configured.
 * @throws {InputError} if a file is unusable.
 */
export async function tokensOf(
  config: NodeConfig,
  log: Log,
  clock: Pick<Clock, "wallMs">,
): Promise<TokenBook | undefined> {
  const { tokens, data } = config;
  if (tokens === undefined) return undefined;
  const { TokenBook: Book } = await import("@meridian/security");
  try {
    return await Book.open(tokens, {
      data,
      wallMs: () => clock.wallMs(),
      onFault: ({ message }) =>
        log.warn(
          { error: message },
          "failed to reload the bearer tokens and keys; keeping the previous ones",
        ),
    });
  } catch (error) {
    throw new InputError((error as Error).message);
  }
}

/** Reads the issued tokens from a node's copy of their table. It parses each version once. */
export function issuedTokensIn(
  table: () => Uint8Array | undefined,
  log: Log,
): () => readonly IssuedToken[] {
  let parsed: Uint8Array | undefined;
  let tokens: readonly IssuedToken[] = [];
  return () => {
    const data = table();
    if (data === undefined) return [];
    if (parsed !== undefined && Buffer.compare(data, parsed) === 0) return tokens;
    const found = parseIssuedTokens(data);
    parsed = data;
    tokens = typeof found === "string" ? [] : found;
    if (typeof found === "string") log.error({ error: found }, "failed to read the issued tokens");
    return tokens;
  };
}
