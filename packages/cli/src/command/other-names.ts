import type { Command } from "commander";

/** Command synonyms, from ZooKeeper, etcd, Consul, kubectl and other `meridian` command groups. */
const synonyms: readonly (readonly string[])[] = [
  ["ls", "list", "show", "get"],
  ["rm", "remove", "delete", "del", "revoke", "unset", "prune"],
  ["put", "set", "add", "create", "new", "grant", "issue", "run"],
  ["restore", "recover", "load"],
  ["plan", "diff", "preview"],
  ["follow", "shadow", "start", "mirror", "sync"],
  ["verify", "check", "compare"],
];

/** Maps other tools' command names to their `meridian` equivalents. */
const elsewhere: Readonly<Record<string, readonly string[]>> = {
  acl: ["access"],
  addauth: ["access", "token"],
  agent: ["dev", "server"],
  alarm: ["events", "status"],
  apply: ["fleet", "put"],
  auth: ["access", "token"],
  cat: ["get"],
  catalog: ["ls /services"],
  config: ["context"],
  conflict: ["siblings", "journal"],
  conflicts: ["siblings", "journal"],
  del: ["delete"],
  deleteall: ["delete --recursive"],
  describe: ["stat", "status"],
  edit: ["set"],
  endpoint: ["status"],
  getAcl: ["access"],
  health: ["status"],
  info: ["status"],
  kv: ["get", "put", "ls", "delete"],
  lease: ["create --ephemeral", "create --ttl"],
  list: ["ls"],
  login: ["token", "context"],
  logs: ["events"],
  members: ["member ls"],
  monitor: ["events", "status"],
  nodes: ["status", "topology"],
  operator: ["member", "global"],
  region: ["status", "topology"],
  regions: ["status", "topology"],
  restore: ["backup restore"],
  rmr: ["delete --recursive"],
  role: ["access"],
  run: ["dev", "server"],
  setAcl: ["access"],
  service: ["ls /services"],
  services: ["ls /services"],
  snapshot: ["backup"],
  start: ["dev", "server"],
  tree: ["ls --recursive"],
  txn: ["multi"],
  up: ["dev"],
  use: ["context use"],
  user: ["access", "token"],
  version: ["--version"],
};

/** Maps other tools' options to their `meridian` equivalents. */
const options: Readonly<Record<string, string>> = {
  "--address": "--endpoints",
  "--cacert": "`meridian context add` with --authority, --certificate and --key",
  "--cas": "--version",
  "--command-timeout": "--timeout",
  "--dial-timeout": "--timeout",
  "--host": "--endpoints",
  "--http-addr": "--endpoints",
  "--json": "--output json",
  "--keys-only": "ls --recursive",
  "--lease": "create --ttl or --ephemeral",
  "--modify-index": "--version",
  "--prefix": "ls --recursive --with-data",
  "--recurse": "ls --recursive --with-data",
  "--server": "--endpoints",
  "--stale": "--consistency eventual",
  "--user": "--token-file",
  "--watch": "`meridian watch`",
  "--write-out": "--output",
  "-R": "--recursive",
  "-w": "--output, or `meridian watch`",
};

/**
 * Aliases `ls` and `list` in every command group, and suggests equivalents for other tools'
 * commands and options. Other unknown words get spelling suggestions.
 */
export function takeOtherNames(program: Command): void {
  answerUnknownOptions(program);
  answerUnknown(program, (word) => (Object.hasOwn(elsewhere, word) ? elsewhere[word] : undefined));
  for (const group of program.commands) {
    if (group.commands.length === 0) continue;
    for (const command of group.commands) {
      if (command.name() === "ls") command.alias("list");
      if (command.name() === "list") command.alias("ls");
    }
    answerUnknown(group, (word) => siblingsOf(group, word));
  }
}

function siblingsOf(group: Command, word: string): readonly string[] {
  const alike = synonyms.find((names) => names.includes(word)) ?? [];
  return group.commands.map((command) => command.name()).filter((name) => alike.includes(name));
}

function answerUnknown(
  group: Command,
  meant: (word: string) => readonly string[] | undefined,
): void {
  group.on("command:*", ([word = ""]: readonly string[]) => {
    const names = meant(word) ?? [];
    // Fall back to Commander's spelling suggestions.
    if (names.length === 0) (group as Command & { unknownCommand(): void }).unknownCommand();
    const choice = names.length === 1 ? names.join("") : `one of ${names.join(", ")}`;
    group.error(`error: unknown command '${word}'\n(Did you mean ${choice}?)`);
  });
}

function answerUnknownOptions(command: Command): void {
  const fail = command.error.bind(command);
  command.error = (message, how) => {
    if (/^error: (missing required argument|too many arguments)/.test(message)) {
      return fail(`${message}\nUsage: ${command.createHelp().commandUsage(command)}`, how);
    }
    const [start = "", option = ""] = /^error: unknown option '([^'=]+)[^']*'/.exec(message) ?? [];
    if (!Object.hasOwn(options, option)) return fail(message, how);
    return fail(`${start}\n(Did you mean ${options[option]}?)`, how);
  };
  for (const each of command.commands) answerUnknownOptions(each);
}
