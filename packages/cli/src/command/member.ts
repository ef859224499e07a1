import type { Command } from "commander";

import type { GroupChoice } from "../fleet/group.ts";
import type { NewMember, Promotion } from "../fleet/member.ts";
import type { RecoverChoice } from "../server/recover.ts";
import { outputOption, placeOptions, type Output, timeLimit } from "./options.ts";

type Options = GroupChoice & { readonly output: Output };

const load = () => import("../fleet/member.ts");

/** Adds `member …`, which lists and changes a running cluster's membership. */
export function addMemberCommands(program: Command): void {
  const member = program.command("member").description("list and change the members of a cluster");
  addList(member);
  addAdd(member);
  addPromote(member);
  addDemote(member);
  addRemove(member);
  addRecover(member);
}

/** Adds `global hold` and `global release`. */
export function addHoldCommands(global: Command): void {
  const hold = globalCommand(global, "hold", "pin leadership to one site until released")
    .option("--group <group>", "name of the site (default: that of the current leader)")
    .option("--region <region>", "select the site in this region");
  examples(hold, "global hold", "global hold --region us-east");
  outputOption(hold).action(async ({ region, group, output, ...choice }: Options & NewMember) => {
    const { hold: run } = await load();
    process.exitCode = await run(choice, { group, region }, output);
  });
  const release = globalCommand(global, "release", "release the leadership hold");
  release.addHelpText(
    "after",
    "\nIf there is no leader because the pinned site is down, the command asks voters of " +
      "the other sites to campaign, one at a time. The winner releases the hold.",
  );
  examples(release, "global release", "global release --timeout 120000 -o json");
  outputOption(release).action(async ({ output, ...choice }: Options) => {
    process.exitCode = await (await load()).release(choice, output);
  });
}

function addList(member: Command): void {
  const command = groupCommand(
    member,
    "list",
    "list the members with their voting status, site and lag",
  );
  examples(command, "member list --region us-west", "member list --cluster global -o json");
  command.action(async ({ output, ...choice }: Options) => {
    process.exitCode = await (await load()).list(choice, output);
  });
}

function addAdd(member: Command): void {
  const command = groupCommand(member, "add <name>", "add a member as a learner")
    .requiredOption(
      "--address <host:port>",
      "address at which the other members reach the new member",
    )
    .option(
      "--group <group>",
      "in a group: site to join on promotion (default: based on its region)",
    )
    .option(
      "--witness",
      "in a group: add the member as a future witness, which votes and stores the log",
    );
  examples(
    command,
    "member add us-west-5 --region us-west --address 127.0.0.1:7499",
    "member add us-east-global-6 --cluster global --region us-east --address 127.0.0.1:7499",
  );
  command.action(async (name: string, options: Options & NewMember) => {
    const { output, address, group, witness, ...choice } = options;
    process.exitCode = await (await load()).add(choice, name, { address, group, witness }, output);
  });
}

function addPromote(member: Command): void {
  const command = groupCommand(
    member,
    "promote <node...>",
    "promote learners to voters in one configuration change",
  )
    .option("--group <group>", "global tier: site (default: the one given to `member add`)")
    .option("--remove <node...>", "members to remove in the same change")
    .option("--wait", "wait for lagging learners to catch up instead of failing");
  examples(
    command,
    "member promote us-west-5 --region us-west --wait",
    "member promote us-west-5 us-west-6 --region us-west --remove us-west-1 us-west-2",
  );
  command.action(async (names: readonly string[], options: Options & Promotion) => {
    const { output, group, remove, wait, ...choice } = options;
    process.exitCode = await (await load()).promote(choice, names, { group, remove, wait }, output);
  });
}

function addDemote(member: Command): void {
  const command = groupCommand(member, "demote <node...>", "demote voters to learners");
  examples(command, "member demote us-west-2 --region us-west");
  command.action(async (names: readonly string[], { output, ...choice }: Options) => {
    process.exitCode = await (await load()).demote(choice, names, output);
  });
}

function addRemove(member: Command): void {
  const command = groupCommand(member, "remove <node...>", "remove members permanently");
  examples(
    command,
    "member remove us-west-1 --region us-west",
    "member remove a b --cluster global",
  );
  command.action(async (names: readonly string[], { output, ...choice }: Options) => {
    process.exitCode = await (await load()).remove(choice, names, output);
  });
}

function addRecover(member: Command): void {
  const command = member
    .command("recover")
    .description("make a stopped member the only voter after permanent quorum loss")
    .option("--config <file>", "configuration file of the surviving member")
    .option("--fleet <file>", "fleet file, with --node")
    .option("--node <name>", "name of the surviving member in the fleet file")
    .option("--dry-run", "print what would be kept and lost, without changing anything")
    .option("--accept-loss", "accept the loss of writes that existed only on the other members");
  examples(
    command,
    "member recover --config node.yaml --dry-run",
    "member recover --fleet fleet.yaml --node eu-west-1 --accept-loss",
  );
  outputOption(command).action(async (options: RecoverChoice) => {
    process.exitCode = await (await import("../server/recover.ts")).recover(options);
  });
}

function groupCommand(parent: Command, name: string, description: string): Command {
  const command = parent
    .command(name)
    .description(description)
    .option("--cluster <cluster>", "`global`, a group or a region (default: --region)")
    .option("--region <region>", "region of the cluster, or of a member of a group");
  return outputOption(placed(command));
}

function globalCommand(global: Command, name: string, description: string): Command {
  return placed(inGroup(global.command(name).description(description)));
}

/** Adds the option that selects a group. `--group` is taken: it names a voter group. */
export function inGroup(command: Command): Command {
  return command.option("--cluster <cluster>", "the group to act on", "global");
}

function placed(command: Command): Command {
  return placeOptions(command).option(
    "--timeout <time>",
    "time limit, such as 30s or 5m",
    timeLimit(),
  );
}

function examples(command: Command, ...lines: readonly string[]): void {
  const text = lines.map((line) => `  $ meridian ${line}`).join("\n");
  command.addHelpText("after", `\nExamples:\n${text}`);
}
