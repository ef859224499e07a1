import { askAuthority, handOver, type RootChoice } from "@meridian/migrate/backends";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { StatusLine } from "../migrate/status-line.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for the commands that change a root's authority. */
export interface AuthorityOptions extends PlatformChoice, Pick<RootChoice, "root"> {
  readonly output: Output;
}

/** `meridian backends switch`: makes another store the authority for a root. */
export async function switchAuthority(to: string, options: AuthorityOptions): Promise<ExitCode> {
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  const done = await handOver(accessTo(options), to, options, (reason) => line.show(reason));
  line.clear();
  if (options.output === "json") await printJson(done);
  else {
    await print(`${to} is the primary backend for ${done.root}, in epoch ${done.epoch}\n`);
    for (const { message } of done.omissions) note(message);
  }
  return exitCodes.ok;
}

/** `meridian backends hold` and `release`: suspends failover, or resumes it. */
export async function holdAuthority(
  hold: "hold" | "release",
  options: AuthorityOptions,
): Promise<ExitCode> {
  const { root, first } = await askAuthority(accessTo(options), { hold }, options);
  const { region, authority } = first;
  if (options.output === "json")
    await printJson({ region, root, authority, held: hold === "hold" });
  else if (hold === "release") await print(`automatic failover of ${root} is enabled again\n`);
  else
    await print(
      `${authority} remains the primary backend for ${root} until \`meridian backends release\`\n`,
    );
  return exitCodes.ok;
}
