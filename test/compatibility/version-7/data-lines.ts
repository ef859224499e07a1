/**
 * Command lines for znodes, as scripts written for 0.6.0 use them. Do not adapt them to later
 * versions: exit codes and JSON are recorded in the fixture.
 */
import { untilEnd } from "../../system/support/program.ts";
import type { Platform } from "../version-2/platform.ts";

/** The result of a command line. */
interface CommandEnd {
  readonly line: string;
  readonly code: number | null;
  /** Stdout, parsed if it is JSON. Values that vary between runs are replaced by their types. */
  readonly output: unknown;
}

/** Space-separated arguments. `ROOT` is a placeholder for a path that only these lines use. */
const lines: readonly string[] = [
  "create ROOT top -o json",
  "create ROOT/deep/er x --parents --output json",
  "create ROOT/job- x --sequential",
  "create ROOT/job- x -s -o json",
  "create ROOT/box --container -o json",
  "create ROOT/brief x --ttl 3600000 -o json",
  "create ROOT x",
  "create ROOT x -o json",
  "set ROOT new --version 0 -o json",
  "set ROOT newer --version 7 -o json",
  "set ROOT/made/so x --create",
  "get ROOT",
  "get ROOT -o json --consistency strict",
  "get ROOT --consistency regional --max-staleness 60000 --timeout 20000",
  "get ROOT/none -o json",
  "exists ROOT",
  "exists ROOT/none",
  "stat ROOT -o json",
  "ls ROOT",
  "ls ROOT -o json --limit 2 --stats",
  "ls ROOT --after deep --with-data -o json",
  "sync ROOT -o json",
  "rm ROOT/brief",
  "delete ROOT/made -o json",
  "delete ROOT/made/so --version 0 -o json",
  "watch ROOT --timeout 1 --count 1",
  "lock ROOT/lock --name me -- sh -c exit\t7",
  "elect ROOT/lead --session-timeout 5000 -- true",
  "quota set ROOT --nodes 100 --bytes 1MiB -o json",
  "quota ls ROOT -o json",
  "quota rm ROOT -o json",
  "zones -o json",
  "member list --region us-west -o json",
  "get",
  "get no-slash",
  "get ROOT --consistency sometimes",
  "frobnicate",
];

/** Runs all lines in order, below a root that must not exist yet. */
export async function runDataLines(
  platform: Platform,
  root: string,
): Promise<readonly CommandEnd[]> {
  const ends: CommandEnd[] = [];
  for (const line of lines) {
    const { code, stdout } = await untilEnd(platform.spawn(line.replace("ROOT", root)));
    ends.push({ line, code, output: formOf(stdout.replaceAll(root, "ROOT")) });
  }
  return ends;
}

function formOf(stdout: string): unknown {
  if (!/^[{[]/.test(stdout)) return stdout;
  return JSON.parse(stdout, (key, value: unknown) =>
    varying.has(key) || key.endsWith("Ms") ? typeof value : value,
  );
}

/** Keys whose values vary between runs or depend on the leader. */
const varying: ReadonlySet<string> = new Set(
  `token czxid mzxid pzxid index term address message toldBy servedBy matchIndex behind
  leader state active nodes bytes isCounting`.split(/\s+/),
);
