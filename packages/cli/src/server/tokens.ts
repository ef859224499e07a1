import type { TokenBook } from "@meridian/security";

import type { NodeConfig } from "../config/node-config.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import type { Log } from "./log.ts";

/**
 * Opens the verifier for callers' tokens, or returns undefined if tokens are not configured.
 * @throws {CommandError} usage, for files that cannot be used.
 */
export async function tokensOf(config: NodeConfig, log: Log): Promise<TokenBook | undefined> {
  const { tokens, data } = config;
  if (tokens === undefined) return undefined;
  const { TokenBook: Book } = await import("@meridian/security");
  try {
    return await Book.open(tokens, {
      data,
      wallMs: () => Date.now(),
      onFault: ({ message }) => log.warn({ error: message }, "the known tokens and keys stay"),
    });
  } catch (error) {
    throw new CommandError(exitCodes.usage, "BAD_ARGUMENTS", (error as Error).message);
  }
}
