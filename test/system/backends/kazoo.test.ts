/** A kazoo application moves from a real ZooKeeper to Meridian, one process at a time. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { until } from "../support/condition.ts";
import { pythonWith } from "../support/installed.ts";
import { Scratch } from "../support/scratch.ts";
import { Front } from "./front.ts";

const python = pythonWith("kazoo") ?? "";
const script = join(import.meta.dirname, "scripts/kazoo-application.py");
const sessionSeconds = 15;

test("kazoo moves from ZooKeeper without a second leader or a failed write", async (context) => {
  context.skip(!hasZookeeper || python === "", "needs: apt-get install zookeeper python3-kazoo");
  await using scratch = new Scratch("kazoo-move");
  await using zookeeper = await ZookeeperServer.start(scratch, { isDurable: false });
  const application = new Application(scratch);
  for (const name of ["a", "b", "c"]) await application.start(name, [zookeeper.address]);
  await using front = await Front.start(scratch, "zookeeper", zookeeper.address, "/app");

  await application.restart("b", "moved-b", front.doors);
  await application.restart("c", "moved-c", front.doors);
  const stderr = expect.stringMatching(/owns \S+\/app\/(party|election|lock)\//);
  expect(await front.takeOver()).toMatchObject({ code: 5, stderr });
  expect(application.leaders).toEqual(["a"]);
  // The native leader resigns, and its successor learns of that through its door.
  await application.restart("a", "moved-a", front.doors);
  expect(application.leaders).toEqual(["a", "moved-b"]);

  expect(await front.takeOver()).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^meridian: containers and TTL znodes.*\n$/),
  });
  await application.untilRounds();
  await zookeeper[Symbol.asyncDispose]();
  // The sessions must outlive any state that ZooKeeper kept for them.
  const expiryMs = performance.now() + sessionSeconds * 1_000;
  while (performance.now() < expiryMs) await application.untilRounds();
  expect(application.leaders).toEqual(["a", "moved-b"]);

  // Contenders that joined before the switch keep their order, ahead of a later one.
  await application.restart("moved-b", "late-b", front.doors);
  expect(application.leaders).toEqual(["a", "moved-b", "moved-c"]);
  for (const name of ["moved-a", "late-b"]) await application.stop(name);
  await application.untilRounds();
  await application.stop("moved-c");

  expect(application.entries("fault")).toEqual([]);
  const counted = ascending(application.values("counted"));
  expect(counted).toEqual(counted.map((_, at) => at + 1));
  for (const kind of ["turn", "ticket"] as const) {
    const numbers = application.values(kind);
    expect(numbers).toEqual(ascending([...new Set(numbers)]));
  }
  for (const name of new Set(application.entries("watched").map(({ process }) => process))) {
    const seen = application.values("watched", name);
    expect(seen).toEqual(ascending(seen));
  }
  // `untilRounds` has already checked that no job was lost.
  const consumed = application.values("consumed");
  expect(consumed).toEqual([...new Set(consumed)]);
});

function ascending(values: readonly unknown[]): readonly number[] {
  return values.map(Number).toSorted((a, b) => a - b);
}

/** A line of the journal; see `kazoo-application.py`. */
interface Entry {
  readonly process: string;
  readonly kind: string;
  readonly value: unknown;
}

/** The application's processes and their journal. `Scratch` kills any that remain. */
class Application {
  readonly #journal: string;
  readonly #running = new Map<string, LoggedProcess>();

  constructor(scratch: Scratch) {
    this.#journal = join(scratch.path, "journal");
    writeFileSync(this.#journal, "");
  }

  /** The processes that have been leader, in order. */
  get leaders(): readonly string[] {
    return this.entries("leads").map(({ process }) => process);
  }

  async start(name: string, hosts: readonly string[]): Promise<void> {
    const command = [python, script, hosts.join(","), name, `${sessionSeconds}`, this.#journal];
    this.#running.set(name, new LoggedProcess(`${this.#journal}-${name}.log`, command));
    await this.untilRounds();
  }

  async stop(name: string): Promise<void> {
    const process = this.#running.get(name);
    await process?.stop("SIGTERM");
    this.#running.delete(name);
    const output = process?.lines() ?? [];
    if (output.length > 0) throw new Error(`${name} complains:\n${output.join("\n")}`);
  }

  async restart(name: string, next: string, hosts: readonly string[]): Promise<void> {
    await this.stop(name);
    await this.untilRounds();
    await this.start(next, hosts);
  }

  /**
   * Waits until every process has completed five more rounds, its watches have caught up, and the
   * leader has consumed all earlier jobs.
   * @throws {Error} as soon as a process records a fault.
   */
  async untilRounds(): Promise<void> {
    const names = [...this.#running.keys()];
    const goals = names.map((name) => this.values("produced", name).length + 5);
    const jobs = this.values("produced");
    const count = this.values("counted").length;
    await until(`${names.join(", ")} work on`, 20_000, () => {
      if (this.entries("fault").length > 0) return true;
      for (const [at, name] of names.entries()) {
        const last = (kind: string): number => Number(this.values(kind, name).at(-1) ?? 0);
        if (this.values("produced", name).length < (goals[at] ?? 0)) return undefined;
        if (last("party") !== names.length) throw new Error(`${name} sees another party`);
        if (last("watched") <= count) throw new Error(`${name} sees an old counter`);
      }
      const consumed = new Set(this.values("consumed"));
      const left = jobs.filter((job) => !consumed.has(job));
      if (left.length > 0) throw new Error(`not consumed: ${left.join(", ")}`);
      return true;
    });
    const faults = this.entries("fault");
    if (faults.length > 0) throw new Error(JSON.stringify(faults));
  }

  entries(kind: string): readonly Entry[] {
    const lines = readFileSync(this.#journal, "utf8").split("\n").slice(0, -1);
    const wanted = lines.filter((line) => line.includes(`"kind": "${kind}"`));
    return wanted.map((line) => JSON.parse(line) as Entry);
  }

  /** Returns the values of one kind, from all processes or from the named one. */
  values(kind: string, name?: string): readonly unknown[] {
    const entries = this.entries(kind);
    return entries.filter(({ process }) => process === (name ?? process)).map(({ value }) => value);
  }
}
