import type { Meridian, Receipt, Written } from "@meridian/client";
import { hasCode, line } from "@meridian/input";
import { shell } from "@meridian/zones";

import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { note, print, printJson } from "../output/print.ts";
import { statJson } from "./format.ts";
import { dataOf } from "./input.ts";
import { interruption } from "./interruption.ts";
import { createRule } from "./operation.ts";
import type { CreateOptions, DeleteOptions, WriteOptions } from "./options.ts";
import { untilInterrupted, withAnswer, withMeridian } from "./session.ts";

/** The tables whose new content may withdraw access. */
const accessTables: readonly string[] = ["/meridian/access", "/meridian/revocations"];

/** `meridian set`: prints the new version. */
export async function set(
  path: string,
  argument: string,
  options: WriteOptions & { readonly create?: true },
): Promise<ExitCode> {
  const { create: mayCreate, version } = options;
  if (mayCreate === true && version !== undefined) {
    throw usageError(
      "--create and --version are mutually exclusive: a new znode has no version yet",
    );
  }
  const data = await dataOf(argument, path);
  return await withAnswer(options, async (meridian) => {
    const done =
      mayCreate === true
        ? await setOrCreate(meridian, path, data)
        : await orHint(
            meridian.set(path, data, { version }),
            version === undefined
              ? "use --create to create it"
              : "--version requires an existing znode",
          );
    await printWritten(meridian, done, options, versionText(done));
    if (!accessTables.includes(path)) return exitCodes.ok;
    const { awaitWithdrawal, tellUnconfirmed } = await import("../access/withdrawal.ts");
    return tellUnconfirmed(await awaitWithdrawal(meridian, path, options));
  });
}

/**
 * Formats the new version: as a bare number for scripts, or with a label on a terminal so that it
 * is not mistaken for an exit code.
 */
export function versionText(
  { path, stat }: Pick<Written, "path" | "stat">,
  isTerminal: boolean = process.stdout.isTTY,
): string {
  return isTerminal ? line`${path} version ${stat.version}\n` : `${stat.version}\n`;
}

/**
 * `meridian create`: prints the created path. An ephemeral node lives until the command is
 * interrupted.
 */
export async function create(
  path: string,
  argument: string,
  options: CreateOptions,
): Promise<ExitCode> {
  const { ephemeral, sequential, parents, container, ttl: ttlMs } = options;
  const kinds = [ephemeral, container, ttlMs].filter((kind) => kind !== undefined);
  if (kinds.length > 1 || (container === true && sequential === true)) {
    throw usageError(createRule);
  }
  const data = await dataOf(argument, path);
  const traits =
    container === true ? { mode: "container" as const } : { ephemeral, sequential, ttlMs };
  const interrupted = ephemeral === true ? interruption() : undefined;
  await withMeridian(options, async (meridian) => {
    const making = meridian.create(path, data, { ...traits, parents });
    const done = await orHint(making, "use --parents to create it");
    await printWritten(meridian, done, options, `${done.path}\n`);
    if (interrupted === undefined) return;
    await untilInterrupted(meridian, interrupted, done.stat.ephemeralOwner);
  });
  return exitCodes.ok;
}

/** Implements `meridian delete`. */
export async function remove(path: string, options: DeleteOptions): Promise<ExitCode> {
  const { version, recursive, force } = options;
  await withAnswer(options, async (meridian) => {
    const deleting = meridian.delete(path, { version, recursive }).catch(adviseOnZone);
    const receipt = await orHint(
      deleting,
      "use --recursive to delete the children too",
      "NOT_EMPTY",
    ).then(
      (done) => done.receipt,
      (error: unknown) => {
        if (force !== true || !hasCode(error, "NO_NODE")) throw error;
        return undefined;
      },
    );
    if (options.output === "json") await printJson({ path, receipt, token: meridian.token });
    else if (receipt !== undefined) noteProvisional(receipt);
  });
  return exitCodes.ok;
}

/**
 * Sets the node's data, or creates the node if it is missing. The data is written even if another
 * client creates the node first.
 */
async function setOrCreate(
  meridian: Meridian,
  path: string,
  data: string | Uint8Array,
): Promise<Written> {
  for (;;) {
    // The requests are pipelined and applied in order, so either case takes one round trip.
    const [changed, created] = await Promise.allSettled([
      meridian.set(path, data),
      meridian.create(path, data, { parents: true }),
    ]);
    if (changed.status === "fulfilled") return changed.value;
    if (!hasCode(changed.reason, "NO_NODE")) throw changed.reason;
    if (created.status === "fulfilled") return created.value;
    if (!hasCode(created.reason, "NODE_EXISTS")) throw created.reason;
  }
}

async function printWritten(
  meridian: Meridian,
  done: Written,
  { output }: WriteOptions,
  text: string,
): Promise<void> {
  const { path, stat, receipt } = done;
  if (output === "text") {
    await print(text);
    noteProvisional(receipt);
  } else await printJson({ path, stat: statJson(stat), receipt, token: meridian.token });
}

/** If a write is provisional, prints a notice with the command that shows its outcome. */
export function noteProvisional({ id, servedBy: { region } }: Receipt): void {
  if (id === undefined) return;
  note(`${region} is cut off from the zone's home; this write is provisional until it reconnects`);
  note(shell`check its outcome with: meridian receipts ${id} --region ${region}`);
}

/** Rethrows a delete error, adding advice if the node belongs to the zone table. */
function adviseOnZone(error: unknown): never {
  const { exitCode, code, message } = failureOf(error);
  const [refusal, named] = /(".+") belongs to the zone table.*$/.exec(message) ?? [];
  if (named === undefined) throw error;
  // The message has the path as JSON, and shortens a long one.
  const path = named.endsWith('…"') ? "PATH" : String(JSON.parse(named));
  const show = shell`meridian zone show ${path}`;
  const advice = `nothing was deleted; delete its zone first: see \`${show}\``;
  throw new CommandError(exitCode, code, `${refusal}; ${advice}`, { cause: error });
}

/** Awaits a write and appends `hint` to the error if it fails with the code `refusal`. */
async function orHint<T>(
  write: Promise<T>,
  hint: string,
  refusal: "NO_NODE" | "NOT_EMPTY" = "NO_NODE",
): Promise<T> {
  try {
    return await write;
  } catch (error) {
    if (!hasCode(error, refusal)) throw error;
    const { exitCode, code, message } = failureOf(error);
    // Fix the grammar here, because server messages are replicated state and cannot change.
    const text = message.replace(/\b1 children$/, "1 child");
    throw new CommandError(exitCode, code, `${text}; ${hint}`, { cause: error });
  }
}
