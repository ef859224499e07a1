import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

import { backupAgentsOf, hostsOf, readFleet } from "@meridian/fleet/file";
import { listOf, meantAddress, parseAddress, readPem } from "@meridian/input";
import { createAuthority, issueCertificate, type Subject } from "@meridian/security";
import {
  CertificateDirectory,
  type CertificateView,
  viewsOf,
} from "@meridian/security/certificate-directory";
import { identityUri, isIdentityPart, type IdentityRole } from "@meridian/transport";
import { shell } from "@meridian/zones";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** The certificate directory and the validity period of new certificates. */
export interface CertsOptions {
  readonly dir: string;
  readonly days: number;
}

/** Options for `certs issue`. */
export interface IssueOptions extends CertsOptions {
  readonly role: IdentityRole;
  readonly region: string;
  readonly host?: readonly string[];
  /** The platform's name. Required if the authority was not created by `certs init`. */
  readonly platform?: string | undefined;
}

const dayMs = 86_400_000;

/** `meridian certs init`: creates a certificate authority for a platform. */
export async function init(
  options: CertsOptions & { readonly platform: string },
): Promise<ExitCode> {
  const directory = new CertificateDirectory(options.dir);
  if (directory.hasAuthority) {
    throw usageError(
      `${directory.path} already contains a certificate authority; choose another --dir`,
    );
  }
  checkPart("--platform", options.platform);
  directory.storeAuthority(await createAuthority(options.platform, from(options)));
  note(
    `created the certificate authority for ${options.platform} ` +
      `in ${directory.path}; keep ca.key off the nodes`,
  );
  return exitCodes.ok;
}

/** `meridian certs issue`: creates a key and a certificate signed by the authority. */
export async function issue(name: string, options: IssueOptions): Promise<ExitCode> {
  const { role, region, host = [] } = options;
  const hosts = host.flatMap(listOf);
  const directory = new CertificateDirectory(options.dir);
  if (directory.has(name)) {
    throw usageError(
      `${directory.path} already has a certificate for ${name}; ` +
        shell`use \`meridian certs renew ${name} --dir ${directory.path}\` to replace it`,
    );
  }
  checkPart("the name", name);
  checkPart("--region", region);
  if (role === "node" && hosts.length === 0) {
    throw usageError(
      "a node certificate requires the node's host names or addresses: pass --host NAME",
    );
  }
  for (const each of hosts) checkHost(each);
  const platform = options.platform ?? platformOf(directory);
  if (options.platform === undefined && !isIdentityPart(platform)) {
    const called = `the CA in ${directory.path} is named "${platform}"`;
    throw usageError(`${called}, which is not a platform name; add --platform NAME`);
  }
  checkPart("--platform", platform);
  await store(directory, name, { identity: { platform, region, role, name }, hosts }, options);
  return exitCodes.ok;
}

/** `meridian certs issue --fleet`: issues the missing certificates of nodes and backup agents. */
export async function issueFleet(file: string, options: CertsOptions): Promise<ExitCode> {
  const directory = new CertificateDirectory(options.dir);
  const fleet = readFleet(file);
  const { document, nodes } = fleet;
  const platform = platformOf(directory);
  if (isIdentityPart(platform) && platform !== document.platform) {
    throw usageError(
      `${directory.path} belongs to platform ${platform}, ` +
        `but ${file} describes ${document.platform}`,
    );
  }
  for (const node of nodes) {
    const { name, region } = node;
    const hosts = hostsOf(fleet, node);
    if (directory.has(name)) {
      checkHosts(directory.filesOf(name).certificate, hosts);
      continue;
    }
    const identity = { platform: document.platform, region, role: "node" as const, name };
    await store(directory, name, { identity, hosts }, options);
  }
  for (const { name, region, tls, plan } of backupAgentsOf(fleet)) {
    if (tls === undefined || plan.tls !== undefined || directory.has(name)) continue;
    // A region gives the zones with a residency only to an admin of that region.
    const identity = { platform: document.platform, region, role: "admin" as const, name };
    await store(directory, name, { identity, hosts: [] }, options);
  }
  return exitCodes.ok;
}

function checkHosts(file: string, hosts: readonly string[]): void {
  const certificate = new X509Certificate(readPem(file));
  for (const host of hosts) {
    if (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) continue;
    note(
      `warning: ${file} is not valid for ${host}: delete it and its key, ` +
        "then run this command again",
    );
  }
}

/** `meridian certs renew`: issues new keys and certificates for the same identities and hosts. */
export async function renew(names: readonly string[], options: CertsOptions): Promise<ExitCode> {
  const directory = new CertificateDirectory(options.dir);
  const issued = directory.list().filter(({ identity }) => identity !== undefined);
  const unknown = names.find((name) => !issued.some((each) => each.name === name));
  if (unknown !== undefined) {
    throw usageError(`${directory.path} has no certificate for ${unknown}`);
  }
  const chosen = issued.filter(({ name }) => names.length === 0 || names.includes(name));
  for (const { name, identity, hosts } of chosen) {
    if (identity !== undefined) await store(directory, name, { identity, hosts }, options);
  }
  return exitCodes.ok;
}

/** `meridian certs show`: prints the identity, hosts, expiry and serial number of certificates. */
export async function show(
  file: string | undefined,
  { dir, output }: { readonly dir: string; readonly output: Output },
): Promise<ExitCode> {
  const directory = new CertificateDirectory(dir);
  const views =
    file === undefined
      ? directory.list().flatMap(({ name }) => viewsOf(name, directory.filesOf(name).certificate))
      : viewsOf(file, file);
  if (output === "json") await printJson({ certificates: views.map(jsonOf) });
  else
    await print(
      table(["NAME", "ROLE", "REGION", "DAYS LEFT", "HOSTS", "SERIAL"], views.map(rowOf)),
    );
  return exitCodes.ok;
}

async function store(
  directory: CertificateDirectory,
  name: string,
  subject: Subject,
  options: CertsOptions,
): Promise<void> {
  directory.store(name, await issueCertificate(directory.authority(), subject, from(options)));
  const { certificate, key } = directory.filesOf(name);
  note(`${identityUri(subject.identity)}: ${certificate}, ${key}`);
}

/**
 * Extracts the platform name from the name of a CA created by `certs init`, such as `Meridian
 * shop`. The name of any other CA is returned unchanged.
 */
function platformOf(directory: CertificateDirectory): string {
  directory.authority();
  const [authority] = directory.list();
  return authority?.issuer.replace(/^Meridian /, "") ?? "";
}

function from({ days }: CertsOptions): { readonly from: Date; readonly days: number } {
  return { from: new Date(), days };
}

function checkPart(what: string, text: string): void {
  if (isIdentityPart(text)) return;
  const rule = "at most 63 lower-case letters, digits, dots, dashes and underscores";
  throw usageError(`${what} must consist of ${rule}; found "${text}"`);
}

/** Rejects a host given with a port or as a URL, which would never pass host name verification. */
function checkHost(text: string): void {
  if (isIP(text) !== 0 || /^(?:\*\.)?[\p{L}\p{N}_](?:[\p{L}\p{N}_.-]*)$/u.test(text)) return;
  const meant = parseAddress(meantAddress(text) ?? text)?.host;
  const tail = meant === undefined ? "" : ` (did you mean ${meant}?)`;
  throw usageError(
    `--host must be a host name or an IP address without a port; found "${text}"${tail}`,
  );
}

function daysLeft({ validUntil }: CertificateView): number {
  return Math.floor((validUntil.getTime() - Date.now()) / dayMs);
}

/**
 * Returns a certificate's role, or undefined if it comes from an external CA, in which case
 * `tls.identities` determines the role.
 */
function roleOf({ identity, isAuthority }: CertificateView): string | undefined {
  return identity?.role ?? (isAuthority ? "authority" : undefined);
}

function rowOf(view: CertificateView): readonly unknown[] {
  const { name, identity, hosts } = view;
  const region = identity?.region ?? "-";
  return [name, roleOf(view) ?? "-", region, daysLeft(view), hosts.join(" ") || "-", view.serial];
}

function jsonOf(view: CertificateView): object {
  const { name, identity, hosts, serial, validUntil, issuer } = view;
  const uri = identity === undefined ? null : identityUri(identity);
  return {
    name,
    identity: uri,
    role: roleOf(view) ?? null,
    region: identity?.region ?? null,
    hosts,
    serial,
    issuer,
    validUntil: validUntil.toISOString(),
    daysLeft: daysLeft(view),
  };
}
