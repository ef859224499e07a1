import type { IIssuedToken } from "@meridian/wire";

import { tellUnconfirmed, unconfirmedJson } from "../access/withdrawal.ts";
import { present, withAdmin } from "../connection/admin-call.ts";
import type { DataOptions } from "../data/options.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { printTokens, type TokenView } from "./tokens.ts";

/** Options for `token issue`. */
export interface IssueOptions extends DataOptions {
  readonly group?: readonly string[];
  readonly days: number;
}

/** `meridian token issue`: has the platform issue a token, and prints it once. */
export async function issue(name: string, options: IssueOptions): Promise<ExitCode> {
  const request = { name, groups: options.group, days: options.days };
  const { issued: made, bearerToken } = await withAdmin(options, (call) =>
    call("issueToken", request),
  );
  if (options.output === "json") await printJson({ ...viewOf(present(made)), token: bearerToken });
  else await print(`${bearerToken}\n`);
  note("the bearer token is not shown again");
  return exitCodes.ok;
}

/** Implements `meridian token issued`. */
export async function issued(options: DataOptions): Promise<ExitCode> {
  const { tokens } = await withAdmin(options, (call) => call("listTokens", {}));
  await printTokens(tokens.map(viewOf), options.output);
  return exitCodes.ok;
}

/** `meridian token revoke`: revokes an issued token. Its JSON lists the remaining ones. */
export async function revoke(name: string, options: DataOptions): Promise<ExitCode> {
  const { tokens, unconfirmed } = await withAdmin(options, (call) => call("revokeToken", { name }));
  if (options.output === "json")
    await printJson({ tokens: tokens.map(viewOf), ...unconfirmedJson(unconfirmed) });
  return tellUnconfirmed(unconfirmed);
}

function viewOf({ name, groups, createdMs, expiresMs }: IIssuedToken): TokenView {
  const created = new Date(createdMs).toISOString();
  return { name, groups, created, expires: new Date(expiresMs).toISOString() };
}
