import type { NodeView } from "@meridian/admin";
import type { ISetLogLevelResponse } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { type ExitCode, exitCodes } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet, searchMs, withChannel } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for `meridian log-level`. */
export interface LogLevelOptions extends PlatformChoice {
  readonly output: Output;
  readonly node?: readonly string[];
  readonly reset?: true;
}

/** A node's level, or why it is not known. */
type Outcome = { readonly node: string } & (
  | { readonly level: string; readonly previous?: string }
  | { readonly level: null; readonly error: string }
);

/**
 * `meridian log-level`: shows or changes the level of each node. Exits with code 8 (partial) if the
 * level of one is not known.
 */
export async function logLevel(
  level: string | undefined,
  options: LogLevelOptions,
): Promise<ExitCode> {
  if (level !== undefined && options.reset) throw usageError("give a level or --reset, not both");
  const isChange = level !== undefined || options.reset === true;
  const chosen = chosenOf((await lookAtFleet(options, { isPatient: true })).nodes, options.node);
  const nodes = isChange
    ? await Promise.all(chosen.map((node) => change(node, level, options)))
    : chosen.map(reported);
  if (options.output === "json") await printJson({ nodes });
  else {
    const rows = nodes.map((it) => {
      if (it.level === null) note(`${it.node}: ${it.error}`);
      const before = "previous" in it ? [it.previous] : [];
      return [it.node, it.level ?? "not known", ...before];
    });
    await print(table(["NODE", "LEVEL", ...(isChange ? ["BEFORE"] : [])], rows));
  }
  return nodes.some((it) => it.level === null) ? exitCodes.partial : exitCodes.ok;
}

function chosenOf(
  nodes: readonly NodeView[],
  names: readonly string[] | undefined,
): readonly NodeView[] {
  const unknown = names?.find((name) => !nodes.some(({ node }) => node === name));
  if (unknown !== undefined)
    throw usageError(`there is no node ${unknown}; \`meridian topology\` lists the nodes`);
  return nodes.filter(({ node }) => names?.includes(node) ?? true);
}

function reported({ node, status, error }: NodeView): Outcome {
  if (status === undefined) return { node, level: null, error: failureOf(error).message };
  return { node, level: status.logLevel };
}

/** Without a level, the node returns to that of its configuration. */
async function change(
  view: NodeView,
  level: string | undefined,
  options: LogLevelOptions,
): Promise<Outcome> {
  const { node, address, status } = view;
  // Without a status, the address may belong to another node.
  if (status === undefined) return reported(view);
  try {
    const answer = await withChannel(
      address,
      (channel) => channel.admin("setLogLevel", { level }, { deadlineMs: searchMs(options) }),
      options.credentials,
    );
    return { node, ...(answer as ISetLogLevelResponse) };
  } catch (error) {
    const { message, exitCode } = failureOf(error);
    if (exitCode === exitCodes.denied) throw error;
    return { node, level: null, error: message };
  }
}
