import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { createGzip } from "node:zlib";

import { type BugReport, bugReport, type FleetStatus, type Unanswered } from "@meridian/admin";
import { counted } from "@meridian/input";
import { version } from "@meridian/server/version";
import { pack } from "tar-stream";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { type ExitCode, exitCodes } from "../failure/exit-code.ts";
import { lookAtFleet, withChannel } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `meridian debug`. */
export interface DebugOptions extends PlatformChoice {
  readonly output: Output;
}

/** Default deadline of each question to a node. */
const answerMs = 10_000;
const progressMs = 2_000;

/**
 * `meridian debug`: writes one archive for a bug report. Exits with code 8 (partial) if it lacks an
 * answer of a node.
 * @throws {CommandError} if the file exists, if no node responds, or if the caller is no admin.
 */
export async function debug(given: string | undefined, options: DebugOptions): Promise<ExitCode> {
  const time = new Date().toISOString();
  const folder = `meridian-debug-${time.replaceAll(/[-:]|\.\d+/g, "")}`;
  const file = given ?? `${folder}.tar.gz`;
  if (existsSync(file)) throw usageError(`${file} exists already; name another file`);
  const fleet = await lookAtFleet(options, { isPatient: true, withStores: true });
  const { files, unanswered } = await collect(fleet, options);
  const answering = fleet.nodes.length - fleet.unreachable.length;
  const denied = unanswered.filter(
    (it) => it.method === "diagnostics" && it.code === "PERMISSION_DENIED",
  );
  if (denied.length === answering) {
    const message = "the nodes refuse this caller; use the credentials of an admin";
    throw new CommandError(exitCodes.denied, "PERMISSION_DENIED", message);
  }
  const nodes = fleet.nodes.map(({ node, region, role, address, status }) => {
    return { node, region, role, address, version: status?.version ?? null };
  });
  const command = { version: version(), node: process.versions.node, platform: process.platform };
  const summary = `${JSON.stringify({ time, command, nodes, unanswered }, null, 2)}\n`;
  const archive = await archiveOf(folder, new Map([["summary.json", summary], ...files]));
  await writeFile(file, archive, { flag: "wx", mode: 0o600 });

  if (options.output === "json") await printJson({ file, nodes, unanswered });
  else {
    for (const { node } of nodes) noteGaps(node, unanswered);
    await print(`wrote ${file}, from ${answering} of ${counted(nodes.length, "node")}\n`);
  }
  return unanswered.length === 0 ? exitCodes.ok : exitCodes.partial;
}

async function collect(fleet: FleetStatus, options: DebugOptions): Promise<BugReport> {
  const { timeout: deadlineMs = answerMs, credentials } = options;
  let done = 0;
  const progress = setInterval(() => {
    note(`asked ${done} of ${counted(fleet.nodes.length, "node")}`);
  }, progressMs);
  try {
    return await bugReport(
      fleet,
      ({ address }, method, request) =>
        withChannel(address, (it) => it.admin(method, request, { deadlineMs }), credentials),
      () => void (done += 1),
    );
  } finally {
    clearInterval(progress);
  }
}

function noteGaps(node: string, unanswered: readonly Unanswered[]): void {
  const own = unanswered.filter((it) => it.node === node);
  const gaps = own.map(({ method, code }) => `${method} (${code})`).join(", ");
  if (own[0]?.method === "status") note(`${node} is not responding: the archive has nothing of it`);
  else if (own.length > 0) note(`${node} did not supply its ${gaps}`);
}

function archiveOf(folder: string, files: ReadonlyMap<string, string>): Promise<Buffer> {
  const tar = pack();
  for (const [name, text] of files) tar.entry({ name: `${folder}/${name}` }, text);
  tar.finalize();
  const gzip = createGzip();
  tar.pipe(gzip);
  return buffer(gzip);
}
