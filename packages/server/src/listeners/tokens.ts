import { InputError } from "@meridian/input";
import type { TokenBook } from "@meridian/security";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "../observability/log.ts";

/**
 * Opens the verifier for callers' tokens, or returns undefined if tokens are not configured.
 * @throws {InputError} if a file is unusable.
 */
export async function tokensOf(config: NodeConfig, log: Log): Promise<TokenBook | undefined> {
  const { tokens, data } = config;
  if (tokens === undefined) return undefined;
  const { TokenBook: Book } = await import("@meridian/security");
  try {
    return await Book.open(tokens, {
      data,
      wallMs: () => Date.now(),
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
