import { spawnSync } from "node:child_process";

import { print } from "../output/print.ts";

/** The exit codes of a shell that cannot run a command. */
const notRun: ReadonlySet<number | null> = new Set([126, 127]);

/**
 * Shows a text in `$PAGER` or `less`, as git does. It prints the text instead if stdout is no
 * terminal, if `$PAGER` is empty, or if the pager is not installed.
 */
export async function showInPager(text: string): Promise<void> {
  const { PAGER: pager } = process.env;
  if (!process.stdout.isTTY || pager === "") return await print(text);
  // Ctrl-C belongs to the pager. If this process ended, the shell would compete for the terminal.
  process.on("SIGINT", () => {});
  const { pid, status } = spawnSync(pager ?? "less", {
    shell: pager !== undefined,
    input: text,
    stdio: ["pipe", "inherit", "inherit"],
    // Quit if the text fits the screen, show bold text, and leave the text on the screen.
    env: { LESS: "FRX", ...process.env },
  });
  if (pid === 0 || notRun.has(status)) await print(text);
}
