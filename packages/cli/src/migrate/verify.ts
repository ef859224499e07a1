import type { SourceOptions } from "@meridian/connectors/address";
import { compare, moveOf } from "@meridian/migrate";
import { wholeBackendOf } from "@meridian/migrate/backends";

import { accessTo } from "../connection/fleet-access.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { StatusLine } from "./status-line.ts";

/** Options for `meridian migrate verify`. */
export interface VerifyOptions extends DataOptions, SourceOptions {}

/**
 * `meridian migrate verify`: lists the nodes that differ, and exits with code 8 if there are any.
 */
export async function verify(
  address: string,
  path: string | undefined,
  options: VerifyOptions,
): Promise<ExitCode> {
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  const stop = new AbortController();
  const { to, nodes, differences } = await withMeridian(options, async (meridian) => {
    const backend = await wholeBackendOf(meridian, { address, path }, accessTo(options));
    const move = moveOf(meridian, address, backend?.root ?? path, options, line.showRead);
    return { to: move.to, ...(await compare(meridian, move, stop.signal, backend !== undefined)) };
  });
  stop.abort();
  line.clear();
  if (options.output === "json") await printJson({ from: address, to, nodes, differences });
  else if (differences.length === 0) await print(`${to}: all ${nodes} znodes match\n`);
  else
    await print(
      table(
        ["PATH", "WHAT"],
        differences.map((each) => [each.path, each.what]),
      ),
    );
  return differences.length === 0 ? exitCodes.ok : exitCodes.partial;
}
