import { spawn } from "node:child_process";
import { isIP } from "node:net";

import type { Change, Dashboard, DashboardOptions } from "@meridian/dashboard";
import { parseAddress, wrongAddress } from "@meridian/input";
import { watchCertificates, type WatchedCertificates } from "@meridian/security";
import { isLoopback } from "@meridian/transport/address";

import { commandCredentials } from "../connection/certificates.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { failureOf } from "../failure/report.ts";
import { note } from "../output/print.ts";
import { ownPlatform, tokenAccess } from "./platform.ts";

/** Options for `meridian dashboard`. */
export interface DashboardChoice extends PlatformChoice {
  readonly listen: string;
  /** Host names under which the dashboard is served. */
  readonly host?: readonly string[];
  readonly tlsCertificate?: string;
  readonly tlsKey?: string;
  readonly plainText?: true;
  readonly readOnly?: true;
  readonly open: boolean;
}

/** The dashboard's server options, apart from its address. */
type Serving = Pick<
  DashboardOptions,
  "hosts" | "tls" | "isReadOnly" | "onChange" | "recordsAlways"
>;

/** `meridian dashboard`: serves the page until the command is interrupted. */
export async function dashboard(choice: DashboardChoice): Promise<void> {
  const { listen, host: hosts = [], readOnly: isReadOnly } = choice;
  for (const name of hosts) checkHostName(name);
  checkPlainText(choice);
  const tls = certificateOf(choice);
  const onChange = (change: Change): void => note(lineOf(change));
  const serving = { hosts, tls, isReadOnly, onChange, recordsAlways: true };
  const served = await openDashboard(choice, listen, serving);
  // A space follows the secret, so that terminals do not include punctuation in the link.
  const end = served.url.endsWith("/")
    ? "; press Ctrl-C to stop"
    : " (keep it secret); press Ctrl-C to stop";
  note(`the dashboard is at ${served.url}${end}`);
  if (choice.open && process.stdout.isTTY) openBrowser(served.newSingleUseUrl());
  await new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => resolve());
  });
  await served.close();
  tls?.close();
}

/** Serves a platform's dashboard at `host:port`, with a login if one is required. */
export async function openDashboard(
  choice: PlatformChoice,
  listen: string,
  serving: Serving = {},
): Promise<Dashboard> {
  const { serveDashboard } = await import("@meridian/dashboard");
  const { guardPort, httpPortRules } = await import("@meridian/transport");
  const at = parseAddress(listen);
  if (at === undefined) throw usageError(`--listen must be ${wrongAddress(listen)}`);
  return await serveDashboard({
    ...at,
    ...serving,
    // A browser opens six connections, so it needs more than a port for metrics has.
    guard: (server) => guardPort(server, { ...httpPortRules, clientsMax: 2_048 }),
    platform: ownPlatform(choice),
    login: loginOf(choice, listen, serving),
    onFault: (error) => note(`the dashboard failed: ${failureOf(error).message}`),
  });
}

/**
 * Returns the dashboard's login settings. A login is unnecessary only if visitors could connect to
 * the platform directly anyway.
 */
function loginOf(
  choice: PlatformChoice,
  listen: string,
  { hosts = [], tls: pageTls }: Serving,
): DashboardOptions["login"] {
  const { tls, bearerToken } = commandCredentials();
  // A host name on a loopback listener means that a proxy forwards remote visitors.
  const isLocal = isLoopback(listen) && hosts.length === 0;
  if (isLocal && tls === undefined && bearerToken === undefined) return undefined;
  // A node without TLS also accepts anonymous callers, so it cannot be used to validate a token.
  if (tls === undefined) return {};
  // Like any client, the dashboard never sends a token over the network in plaintext.
  if (pageTls === undefined && !isLoopback(listen)) return {};
  return { tokens: tokenAccess(choice, tls) };
}

function checkHostName(name: string): void {
  if (isIP(name) !== 0 || /^[\w-]+(?:\.[\w-]+)*$/.test(name)) return;
  throw usageError(
    `--host must be a name such as ops.example.net, without a scheme or port; found ${name}`,
  );
}

/** Refuses to send logins and data over the network unencrypted, unless that was chosen. */
function checkPlainText({ listen, tlsCertificate, tlsKey, plainText }: DashboardChoice): void {
  if (parseAddress(listen) === undefined || isLoopback(listen)) return;
  if (plainText === true || (tlsCertificate ?? tlsKey) !== undefined) return;
  throw usageError(
    `at ${listen}, logins and data would cross the network in plain text: add ` +
      "--tls-certificate and --tls-key, or --plain-text behind a proxy that has TLS",
  );
}

function certificateOf(choice: DashboardChoice): WatchedCertificates | undefined {
  const { tlsCertificate: certificate, tlsKey: key } = choice;
  if (certificate === undefined && key === undefined) return undefined;
  if (certificate === undefined || key === undefined) {
    throw usageError("--tls-certificate and --tls-key must be used together");
  }
  const onFault = ({ message }: Error): void =>
    note(`keeping the previous certificate: ${message}`);
  try {
    // The dashboard does not request client certificates, so the CA is unused.
    return watchCertificates({ authority: certificate, certificate, key }, onFault);
  } catch (error) {
    throw usageError((error as Error).message);
  }
}

/** Formats a change for the log. Quoting prevents a visitor from forging log lines. */
function lineOf({ login, from, action, target, error }: Change): string {
  const visitor = login === "none" ? from : `${from} (${login})`;
  const outcome = error === undefined ? "done" : `failed: ${JSON.stringify(error)}`;
  return `${new Date().toISOString()} ${visitor} ${action} ${JSON.stringify(target)} ${outcome}`;
}

function openBrowser(url: string): void {
  const command = process.platform === "darwin" ? "open" : "xdg-open";
  const browser = spawn(command, [url], { stdio: "ignore", detached: true });
  // If no browser starts, the printed address is enough.
  browser.once("error", () => {});
  browser.unref();
}
