import { existsSync } from "node:fs";

import { replaceFile } from "@meridian/input";
import { createSecretToken, readSecretTokens, type SecretToken } from "@meridian/security";
import { isIdentityPart } from "@meridian/transport";
import { shell } from "@meridian/zones";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for the `token` commands: the token hash file and the output format. */
export interface TokensOptions {
  readonly file: string;
  readonly output: Output;
}

/** `meridian token create`: prints a new token once, and stores its hash. */
export async function create(
  name: string,
  options: TokensOptions & { readonly group?: readonly string[]; readonly days: number },
): Promise<ExitCode> {
  const { file, output, group: groups = [], days } = options;
  const wrong = [name, ...groups].find((part) => !isIdentityPart(part));
  if (wrong !== undefined) {
    const rule = "at most 63 lower-case letters, digits, dots, dashes and underscores";
    throw usageError(`names must consist of ${rule}; found "${wrong}"`);
  }
  const tokens = read(file);
  if (tokens.some((token) => token.name === name)) {
    throw usageError(
      `${file} already has a bearer token for ${name}; ` +
        shell`revoke it with \`meridian token rm ${name} --file ${file}\``,
    );
  }
  const { text, kept } = createSecretToken({ name, groups, from: new Date(), days });
  write(file, [...tokens, kept]);
  if (output === "json") await printJson({ ...viewOf(kept), token: text });
  else await print(`${text}\n`);
  note(`its hash is in ${file}; the token itself is not shown again`);
  return exitCodes.ok;
}

/** `meridian token rm`: removes a token. Running nodes stop accepting it within seconds. */
export function remove(name: string, { file }: TokensOptions): ExitCode {
  const tokens = read(file);
  const others = tokens.filter((token) => token.name !== name);
  if (others.length === tokens.length) throw usageError(`${file} has no bearer token for ${name}`);
  write(file, others);
  return exitCodes.ok;
}

/** Implements `meridian token ls`. */
export async function list({ file, output }: TokensOptions): Promise<ExitCode> {
  await printTokens(read(file).map(viewOf), output);
  return exitCodes.ok;
}

/** The fields of a token that are no secret. */
export type TokenView = Omit<SecretToken, "salt" | "hash">;

/** Prints a list of tokens. */
export async function printTokens(tokens: readonly TokenView[], output: Output): Promise<void> {
  if (output === "json") await printJson({ tokens });
  else {
    const rows = tokens.map(({ name, groups, expires }) => [
      name,
      groups.join(" ") || "-",
      expires,
    ]);
    await print(table(["NAME", "GROUPS", "EXPIRES"], rows));
  }
}

function read(file: string): readonly SecretToken[] {
  if (!existsSync(file)) return [];
  try {
    return readSecretTokens(file).tokens;
  } catch (error) {
    throw usageError((error as Error).message);
  }
}

/** Replaces the file atomically, because running nodes reload it. */
function write(file: string, tokens: readonly SecretToken[]): void {
  replaceFile(file, `${JSON.stringify({ tokens }, undefined, 2)}\n`, 0o600);
}

function viewOf({ name, groups, created, expires }: SecretToken): TokenView {
  return { name, groups, created, expires };
}
