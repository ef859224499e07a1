import {
  reinstateCertificate,
  revocationOf,
  revocations,
  revokeCertificate,
} from "@meridian/admin";
import { CertificateDirectory, viewOf } from "@meridian/security/certificate-directory";
import { identityUri, parseIdentity } from "@meridian/transport";
import { type Revocation, revocationsPath, serialTarget } from "@meridian/tree";
import type { IRevocationList, IUnconfirmedRegion } from "@meridian/wire";

import { awaitWithdrawal, tellUnconfirmed, unconfirmedJson } from "../access/withdrawal.ts";
import { withAdminOrSdk } from "../connection/admin-call.ts";
import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import type { ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { lockoutBy } from "./lockout.ts";

/** Options for `certs reinstate`. */
export interface TargetOptions extends DataOptions {
  readonly dir: string;
  readonly serial?: string;
}

/** Options for `certs revoke`. */
export interface RevokeOptions extends TargetOptions {
  readonly reason?: string;
  readonly force?: true;
}

/** `meridian certs revoke`: adds an identity or a serial number to the deny list. */
export async function revoke(owner: string | undefined, options: RevokeOptions): Promise<ExitCode> {
  const target = targetOf(owner, options);
  const { reason, force } = options;
  let checked: Promise<void> | undefined;
  /** Only the command knows its own certificate. */
  const check = (): Promise<void> =>
    (checked ??= force ? Promise.resolve() : checkLockout(target, options));
  const { list, unconfirmed } = await withAdminOrSdk(
    options,
    async (call) => {
      await check();
      const answer = await call("revokeCertificate", { target, reason, force });
      return { list: listOf(answer), unconfirmed: answer.unconfirmed };
    },
    async (meridian) => {
      await check();
      const atMs = Date.now();
      const all = await revokeCertificate(meridian, revocationOf({ target, atMs, reason, force }));
      return { list: all, unconfirmed: await awaitWithdrawal(meridian, revocationsPath, options) };
    },
  );
  return await report(
    list.filter((entry) => entry.target === target),
    options,
    unconfirmed,
  );
}

/**
 * `meridian certs reinstate`: removes an entry from the deny list, and prints the remaining
 * entries.
 */
export async function reinstate(
  owner: string | undefined,
  options: TargetOptions,
): Promise<ExitCode> {
  const target = targetOf(owner, options);
  const list = await withAdminOrSdk(
    options,
    async (call) => listOf(await call("reinstateCertificate", { target })),
    (meridian) => reinstateCertificate(meridian, target),
  );
  return await report(list, options);
}

/** `meridian certs revoked`: prints the deny list. */
export async function revoked(options: DataOptions): Promise<ExitCode> {
  const list = await withAdminOrSdk(
    options,
    async (call) => listOf(await call("listRevocations", {})),
    (meridian) => revocations(meridian),
  );
  return await report(list, options);
}

async function checkLockout(target: string, options: DataOptions): Promise<void> {
  const lockout = await lockoutBy(target, options);
  if (lockout !== undefined) throw usageError(`${lockout}, or add --force`);
}

function listOf(list: IRevocationList): readonly Revocation[] {
  return list.revocations.map(({ reason, ...entry }) => ({
    ...entry,
    ...(reason !== "" && { reason }),
  }));
}

/**
 * Resolves the arguments, which give a serial number, an identity or a certificate name, to a deny
 * list target.
 */
function targetOf(owner: string | undefined, { serial, dir }: TargetOptions): string {
  if (owner !== undefined && serial === undefined) return identityNamed(owner, dir);
  if (owner !== undefined || serial === undefined) {
    throw usageError("specify exactly one of a name, an identity or --serial HEX");
  }
  const target = serialTarget(serial);
  if (target !== undefined) return target;
  throw usageError(
    `--serial must be hexadecimal, as printed by \`meridian certs show\`; found "${serial}"`,
  );
}

function identityNamed(owner: string, dir: string): string {
  if (parseIdentity(owner) !== undefined) return owner;
  const directory = new CertificateDirectory(dir);
  const remedy = "specify an identity (meridian://PLATFORM/REGION/ROLE/NAME) or --serial HEX";
  if (owner.includes(":")) throw usageError(`"${owner}" is not an identity; ${remedy}`);
  if (!directory.has(owner)) {
    throw usageError(`${directory.path} has no certificate for ${owner}; ${remedy}`);
  }
  const { certificate } = directory.filesOf(owner);
  const { identity } = viewOf(owner, certificate);
  if (identity === undefined) throw usageError(`${certificate} contains no identity; ${remedy}`);
  return identityUri(identity);
}

async function report(
  list: readonly Revocation[],
  { output }: DataOptions,
  unconfirmed: readonly IUnconfirmedRegion[] = [],
): Promise<ExitCode> {
  const entries = list.map(({ target, atMs, reason = null }) => {
    return { target, since: new Date(atMs).toISOString(), reason };
  });
  const rows = entries.map(({ target, since, reason }) => [target, since, reason ?? "-"]);
  if (output === "json") await printJson({ revoked: entries, ...unconfirmedJson(unconfirmed) });
  else await print(table(["REVOKED", "SINCE", "REASON"], rows));
  return tellUnconfirmed(unconfirmed);
}
