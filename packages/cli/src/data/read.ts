import type { ChildList, Meridian, Receipt, Stat } from "@meridian/client";
import { line, visibleLines } from "@meridian/input";
import { shell } from "@meridian/zones";

import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { dataText, encodeData, isoTime, statJson, statText } from "./format.ts";
import type { DataOptions, ListOptions, ReadOptions } from "./options.ts";
import { reading, withAnswer } from "./session.ts";
import { subtreeOf } from "./subtree.ts";

/**
 * `meridian get`: prints a node's raw data. On a terminal it adds a newline, escapes control
 * characters and shows binary data as base64.
 */
export async function get(path: string, options: ReadOptions): Promise<ExitCode> {
  await withAnswer(options, async (meridian) => {
    const node = await reading(options.consistency, meridian.get(path, freshness(options)));
    if (options.output === "json") {
      const { stat, receipt } = node;
      await printRead(meridian, { path: node.path, ...encodeData(node.data) }, stat, receipt);
      return;
    }
    await (process.stdout.isTTY ? print(forTerminal(node.data)) : print(node.data));
  });
  return exitCodes.ok;
}

/** `meridian exists`: prints true or false. Exits with code 4 if the node does not exist. */
export async function exists(path: string, options: ReadOptions): Promise<ExitCode> {
  const found = await withAnswer(options, async (meridian) => {
    const answer = await reading(options.consistency, meridian.exists(path, freshness(options)));
    const { stat, receipt } = answer;
    if (options.output === "json") {
      await printRead(meridian, { path, exists: answer.exists }, stat, receipt);
    } else await print(`${answer.exists}\n`);
    return answer.exists;
  });
  return found ? exitCodes.ok : exitCodes.noNode;
}

/** Implements `meridian stat`. */
export async function stat(path: string, options: ReadOptions): Promise<ExitCode> {
  await withAnswer(options, async (meridian) => {
    const answer = await reading(options.consistency, meridian.exists(path, freshness(options)));
    if (answer.stat === undefined) {
      const { MeridianError } = await import("@meridian/client");
      throw new MeridianError("NO_NODE", `${path} does not exist`);
    }
    if (options.output === "json") await printRead(meridian, { path }, answer.stat, answer.receipt);
    else await print(statText(answer.stat));
  });
  return exitCodes.ok;
}

/**
 * `meridian ls`: lists children, optionally paginated, or all descendants. With stats, the output
 * is a table. Exits with code 8 if a part could not be read.
 */
export async function ls(path: string, options: ListOptions): Promise<ExitCode> {
  const { stats: withStats = false, withData = false, limit, after: startAfter, output } = options;
  const recursive = (options.recursive ?? options.r) === true;
  if (recursive && (limit !== undefined || startAfter !== undefined)) {
    throw usageError("--recursive cannot be combined with --limit or --after");
  }
  return await withAnswer(options, async (meridian) => {
    const asked = { ...freshness(options), withStats, withData, limit, startAfter };
    const listing = recursive
      ? subtreeOf(meridian, path, asked)
      : meridian.children(path, asked).then((all) => ({ list: all, isPartial: false }));
    const { list, isPartial } = await reading(options.consistency, listing);
    if (output === "text") noteGaps(list);
    if (output === "json") {
      const children = list.children.map(({ name, stat: own, data, withheld }) => ({
        name,
        ...(withheld === undefined ? {} : { withheld }),
        ...(data === undefined ? {} : encodeData(data)),
        ...(own === undefined ? {} : { stat: statJson(own) }),
      }));
      const { stat: parent, receipt, more, isMixed } = list;
      await printRead(
        meridian,
        { path, children, more, ...(isMixed && { isMixed }) },
        parent,
        receipt,
      );
    } else if (withStats) {
      const head = ["NAME", "VERSION", "BYTES", "CHILDREN", "KIND", "CHANGED"];
      const rows = list.children.map(({ name, stat: own }) => [name, ...longRow(own)]);
      await print(table(head, rows));
    } else if (withData) {
      const lines = list.children.map(({ name, data }) => {
        return line`${name} ${dataText(data ?? new Uint8Array())}\n`;
      });
      await print(lines.join(""));
    } else await print(list.names.map((name) => line`${name}\n`).join(""));
    const hasGaps = isPartial || list.children.some(({ withheld }) => withheld !== undefined);
    return hasGaps ? exitCodes.partial : exitCodes.ok;
  });
}

function noteGaps({ children, names, more, isMixed }: ChildList): void {
  for (const { name, withheld } of children) {
    if (withheld !== undefined) note(`cannot read ${name}: ${withheld}`);
  }
  if (isMixed) note("the children changed while they were listed, so the list is no snapshot");
  if (more) note(shell`more results are available; continue with --after ${names.at(-1) ?? ""}`);
}

/** Implements `meridian sync`. */
export async function sync(path: string, options: DataOptions): Promise<ExitCode> {
  await withAnswer(options, async (meridian) => {
    const { receipt } = await meridian.sync(path);
    if (options.output === "json") await printJson({ path, receipt, token: meridian.token });
    else await print(`${meridian.token}\n`);
  });
  return exitCodes.ok;
}

function forTerminal(bytes: Uint8Array): string {
  const { data, encoding } = encodeData(bytes);
  if (encoding !== undefined) return `${dataText(bytes)}\n`;
  const text = visibleLines(data.replaceAll("\r\n", "\n"));
  return text.endsWith("\n") ? text : `${text}\n`;
}

function freshness({ consistency, maxStaleness }: ReadOptions): {
  readonly consistency: ReadOptions["consistency"];
  readonly maxStalenessMs: number | undefined;
} {
  return { consistency, maxStalenessMs: maxStaleness };
}

function longRow(own: Stat | undefined): readonly unknown[] {
  if (own === undefined) return [];
  const kind = own.ephemeralOwner === 0 ? "" : "ephemeral";
  // Nodes created at bootstrap have no timestamp.
  const changed = own.mtimeMs === 0 ? "" : isoTime(own.mtimeMs);
  return [own.version, own.dataLength, own.numChildren, kind, changed];
}

async function printRead(
  meridian: Meridian,
  what: object,
  own: Stat | undefined,
  receipt: Receipt,
): Promise<void> {
  const metadata = own === undefined ? {} : { stat: statJson(own) };
  await printJson({ ...what, ...metadata, receipt, token: meridian.token });
}
