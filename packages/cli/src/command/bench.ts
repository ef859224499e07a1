import { Option, type Command } from "commander";

import type { CompareOptions, RunOptions } from "../bench/options.ts";
import { outputOption, platformOptions, wholeNumber } from "./options.ts";

const secondsMax = 86_400;
const countMax = 1_000_000;

/** The options that `--quick` implies. Explicit options take precedence. */
const quick = {
  rounds: 3,
  warmUp: 0.5,
  only: [
    ...["", "door-zookeeper-", "door-etcd-"].flatMap((way) =>
      ["write-1x1", "write-1x16", "lock"].map((row) => way + row),
    ),
    "write-1000x10,strict-read,latency,write-large",
  ].join(","),
};

/** Adds `bench …`, for load tests and local comparisons with other systems. */
export function addBenchCommands(program: Command): void {
  const bench = program
    .command("bench")
    .description("benchmark a running platform, or compare Meridian with ZooKeeper and etcd");
  addRun(bench);
  addCompare(bench);
}

function addRun(bench: Command): void {
  const command = bench
    .command("run")
    .description("generate load on a running platform and report throughput and latency")
    .option(
      "--mix <kind=share,...>",
      "proportions of read, strict-read, write and create",
      "read=80,write=20",
    )
    .option("--rate <n>", "operations per second (open loop)", wholeNumber(1, countMax))
    .option("--outstanding <n>", "operations in flight (default: 100)", wholeNumber(1, 100_000))
    .option(
      "--connections <n>",
      "number of clients, each with a session",
      wholeNumber(1, 10_000),
      1,
    )
    .option("--seconds <n>", "duration of the load", wholeNumber(1, secondsMax), 10)
    .option(
      "--warm-up <n>",
      "warm-up time in seconds, before measuring starts",
      wholeNumber(0, secondsMax),
      1,
    )
    .option("--value-bytes <n>", "size of each value", wholeNumber(0, 1 << 20), 256)
    .option("--keys <n>", "number of znodes to use", wholeNumber(1, countMax), 1_000)
    .option(
      "--prefix <path>",
      "parent path of the znodes; its zone determines the tier (default: the caller's region)",
    )
    .addOption(
      new Option("--consistency <level>", "read consistency (default: the zone's)").choices([
        "strict",
        "regional",
        "eventual",
        "quorum",
      ]),
    )
    .option("--keep", "do not delete the znodes afterwards")
    .addHelpText(
      "after",
      `
With --rate, latency is measured from each operation's scheduled start. The znodes are deleted at
the end.

Examples:
  $ meridian bench run
  $ meridian bench run --mix write=100 --outstanding 1000 --region us-west
  $ meridian bench run --mix read=95,write=5 --rate 2000 --connections 10 --prefix /global/load
  $ meridian bench run --mix read=100 --consistency eventual -o json`,
    );
  outputOption(platformOptions(command)).action(async (options: RunOptions) => {
    const { run } = await import("../bench/run.ts");
    process.exitCode = await run(options);
  });
}

const compareHelp = `
Starts three servers of each system on loopback, with default durability, and tests them in turn.
Systems that are not installed are skipped. A ratio is the median over the rounds; above 1, Meridian
is better. In parentheses are the servers' processor time per operation, and the range of a ratio.
The floor is a bare Node program that replicates writes over HTTP/2 to a quorum of disks.
An interrupted run prints the figures so far.

Rates are measured on fresh clusters, and again after a minute of load, in the rows whose names
start with "sustained-". --quick measures only fresh clusters.

With --regions, one system at a time runs in network namespaces, between which packets are delayed.
This takes about 17 minutes, and needs Linux, root, Go and the selected systems.
With --failover, all rows take about four hours, and --systems also accepts etcd-short.

Examples:
  $ meridian bench compare --quick
  $ meridian bench compare -o json > result.json
  $ meridian bench compare --from result.json -o markdown
  $ meridian bench compare --only write,latency --peers zookeeper --seconds 10
  $ meridian bench compare --only write-1x1,sustained-write-1x1 --peers etcd
  $ meridian bench compare --regions --only write,lock --systems etcd-door,etcd
  $ meridian bench compare --failover --only three-silent --trials 3`;

function addCompare(bench: Command): void {
  bench
    .command("compare")
    .description("compare Meridian with ZooKeeper and etcd on this machine")
    .option("--peers <names>", "systems to compare with; empty for none", "etcd,zookeeper,floor")
    .option("--only <names>", "rows to measure, by name or name prefix")
    .addOption(new Option("--quick", "measure the main rows in three rounds").implies(quick))
    .addOption(
      new Option(
        "--regions",
        "compare across four emulated regions; implies --seconds 3 --warm-up 1",
      )
        .implies({ seconds: 3, warmUp: 1 })
        .conflicts(["peers", "quick", "rounds", "basePort"]),
    )
    .addOption(
      new Option(
        "--failover",
        "measure the loss of the leader's region; implies --regions --seconds 20 --warm-up 1",
      )
        .implies({ regions: true, seconds: 20, warmUp: 1 })
        .conflicts(["peers", "quick", "rounds", "basePort"]),
    )
    .option(
      "--trials <n>",
      "with --failover: trials of each fault (default: 10)",
      wholeNumber(1, 1_000),
    )
    .option(
      "--systems <names>",
      "with --regions: any of zookeeper-door, zookeeper, etcd-door, etcd, sdk, plain",
    )
    .option("--seconds <n>", "duration of each round", wholeNumber(1, secondsMax), 1)
    .option(
      "--warm-up <n>",
      "warm-up time in seconds, before each row",
      wholeNumber(0, secondsMax),
      2,
    )
    .option("--rounds <n>", "number of rounds per system and row", wholeNumber(1, 1_000), 4)
    .option("--data <dir>", "data directory (default: the temporary directory)")
    .option("--base-port <n>", "first of the 200 ports to use", wholeNumber(1024, 65_000), 17_600)
    .option("--from <file>", "read the JSON output of an earlier run instead of measuring")
    .option("--embed <file>", "also write the table between its markers in a Markdown file")
    .addOption(
      new Option("-o, --output <format>", "output format")
        .choices(["text", "json", "markdown"])
        .default("text"),
    )
    .addHelpText("after", compareHelp)
    .action(async (options: CompareOptions) => {
      const { compare } = await (options.regions === true
        ? import("../bench/regions.ts")
        : import("../bench/compare.ts"));
      process.exitCode = await compare(options);
    });
}
