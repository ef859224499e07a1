/** Each pattern in docs/operating/choosing.md runs from its fleet file and fails as documented. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect, type Meridian } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "./support/condition.ts";
import { meridianOk, root } from "./support/program.ts";
import { takeOver, untilCreated } from "./support/repeated-calls.ts";
import { RunningCommand } from "./support/running-command.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

const regions = ["eu-west", "us-east", "us-west"] as const;
type Region = (typeof regions)[number];

let scratch: Scratch;

beforeAll(() => {
  scratch = new Scratch("patterns");
});

afterAll(async () => {
  await scratch[Symbol.asyncDispose]();
});

/** The platform of a pattern: a process and a client for each region. */
class Pattern implements AsyncDisposable {
  readonly #file: string;
  readonly #base: number;
  readonly #servers = new Map<Region, RunningCommand>();
  readonly #clients = new Map<Region, Meridian>();

  private constructor(file: string, base: number) {
    this.#file = file;
    this.#base = base;
  }

  /** Starts all regions of a fleet file on unused ports. */
  static async start(name: string): Promise<Pattern> {
    const base = await claimPorts("platform");
    const text = readFileSync(join(root, `deploy/examples/patterns/${name}.yaml`), "utf8");
    const folder = join(scratch.path, name);
    mkdirSync(folder);
    const file = join(folder, "fleet.yaml");
    const own = (_: string, port: string): string => `127.0.0.1:${base + Number(port)}`;
    writeFileSync(file, text.replace(/127\.0\.0\.1:74(\d\d)/g, own));
    const pattern = new Pattern(file, base);
    for (const region of regions) pattern.run(region);
    await untilCreated(await pattern.from("eu-west"), 90_000, "/begun");
    return pattern;
  }

  /** Starts the nodes of a region. */
  run(region: Region): void {
    const args = ["server", "--fleet", this.#file, "--region", region];
    this.#servers.set(region, new RunningCommand(args, {}));
  }

  /** Kills all nodes of a region at once. */
  async lose(region: Region): Promise<void> {
    const server = this.#servers.get(region);
    server?.signal("SIGKILL");
    await server?.ended;
  }

  /** Runs `meridian` against the platform, expects success, and returns its output. */
  command(...args: readonly string[]): Promise<string> {
    const environment = { MERIDIAN_ENDPOINTS: `127.0.0.1:${this.#base + 21}` };
    return meridianOk(args, { environment });
  }

  /** Returns a client in a region. */
  async from(region: Region): Promise<Meridian> {
    const known = this.#clients.get(region);
    if (known !== undefined) return known;
    const endpoints = [`127.0.0.1:${this.#base + 11 + 10 * regions.indexOf(region)}`];
    const client = await until(`${region} answers`, 60_000, () => connect({ region, endpoints }));
    this.#clients.set(region, client);
    return client;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
    await Promise.all([...this.#servers.values()].map((server) => server[Symbol.asyncDispose]()));
  }
}

test("active-passive: the second region takes over with every acknowledged write", async () => {
  await using pattern = await Pattern.start("active-passive");
  const passive = await pattern.from("us-east");
  for (let at = 0; at < 20; at += 1) await passive.create(`/order-${at}`, "paid");
  const goals = ["--max-loss", "0", "--max-downtime", "10s"];
  // A node that is slow to respond counts as lost.
  const plan = await until("a plan that keeps the goals", 60_000, () => {
    return pattern.command("plan", "lose", "eu-west", "--zone", "/", ...goals);
  });
  expect(plan).toContain("Without eu-west, us-east leads");
  await pattern.lose("eu-west");
  await untilCreated(passive, 60_000, "/after");
  for (let at = 0; at < 20; at += 1) {
    expect((await passive.get(`/order-${at}`, { consistency: "strict" })).text).toBe("paid");
  }
  pattern.run("eu-west");
  await until("the first region is back, as a copy", 60_000, async () => {
    const { exists } = await (await pattern.from("eu-west")).exists("/after");
    return exists ? true : undefined;
  });
});

test("active-active: each region goes on without the others, and they end alike", async () => {
  await using pattern = await Pattern.start("active-active");
  const [europe, america] = [await pattern.from("eu-west"), await pattern.from("us-east")];
  await Promise.all([europe.create("/carts/a", "book"), america.create("/carts/b", "pen")]);
  await until("both are in eu-west", 60_000, () => europe.get("/carts/b"));
  // With two of three regions gone, strict writes fail, but the carts are unaffected.
  await Promise.all([pattern.lose("eu-west"), pattern.lose("us-west")]);
  await america.set("/carts/a", "book and lamp");
  for (const region of ["eu-west", "us-west"] as const) pattern.run(region);
  const changed = regions.map((region) => {
    return until(`${region} has the change`, 60_000, async () => {
      const { text } = await (await pattern.from(region)).get("/carts/a");
      return text === "book" ? undefined : text;
    });
  });
  expect(new Set(await Promise.all(changed))).toEqual(new Set(["book and lamp"]));
});

test("read-local, write-global: without the writers, reads go on and tell their age", async () => {
  await using pattern = await Pattern.start("read-local-write-global");
  const [writer, reader] = [await pattern.from("us-east"), await pattern.from("us-west")];
  await writer.create("/settings/theme", "dark");
  const near = { consistency: "regional" } as const;
  await until("the mirror has it", 60_000, () => reader.get("/settings/theme", near));
  await Promise.all([pattern.lose("eu-west"), pattern.lose("us-east")]);
  await until("the mirror grows old", 60_000, async () => {
    const { text, receipt } = await reader.get("/settings/theme", near);
    expect([text, receipt.servedBy.region]).toEqual(["dark", "us-west"]);
    return receipt.stalenessMs > 1_000 ? true : undefined;
  });
  const write = reader.set("/settings/theme", "light", { deadlineMs: 2_000 });
  await expect(write).rejects.toMatchObject({ code: expect.stringMatching(/UNAVAILABLE|UNKNOWN/) });
  pattern.run("eu-west");
  await until("writes are possible again", 60_000, () => reader.set("/settings/theme", "blue"));
});

test("by geography: a group fails over by itself, and a regional zone when told to", async () => {
  await using pattern = await Pattern.start("by-geography");
  const [europe, america] = [await pattern.from("eu-west"), await pattern.from("us-east")];
  const { receipt } = await europe.create("/devices/eu-west/ada", "Ada");
  expect(receipt.acks).toBeGreaterThanOrEqual(1);
  await untilCreated(europe, 60_000, "/users/eu/before");
  await pattern.lose("eu-west");
  await untilCreated(america, 60_000, "/users/eu/after");
  const { names } = await america.children("/users/eu", { consistency: "strict" });
  expect(names.toSorted()).toEqual(["after", "before"]);
  // At least one of the other two regions has it, whichever was faster.
  const others = [america, await pattern.from("us-west")];
  const near = { consistency: "regional" } as const;
  const copies = await Promise.all(others.map((each) => each.exists("/devices/eu-west/ada", near)));
  expect(copies.some(({ exists }) => exists)).toBe(true);
  await america.create("/devices/us-east/bob", "Bob");
  const write = america.set("/devices/eu-west/ada", "A.", { deadlineMs: 2_000 });
  await expect(write).rejects.toMatchObject({ code: expect.stringMatching(/UNAVAILABLE|UNKNOWN/) });
  // The zone is listed with its repair, whichever loss the plan is asked about.
  for (const region of ["eu-west", "us-west"]) {
    const plan = await until("a plan", 60_000, () => pattern.command("plan", "lose", region));
    expect(plan).toMatch(/ \/devices\/eu-west +regional +until repaired /);
    expect(plan).toContain("eu-west-1 is not responding and is treated as lost");
  }
  pattern.run("eu-west");
  await until("its home takes writes again", 60_000, () =>
    america.set("/devices/eu-west/ada", "A."),
  );
  await pattern.lose("eu-west");
  const { to } = await takeOver(america, "/devices/eu-west", "eu-west");
  const { receipt: moved } = await america.set("/devices/eu-west/ada", "Ada L.");
  expect(moved.position.cluster).toBe(to);
  pattern.run("eu-west");
  const returned = await pattern.from("eu-west");
  await until("the lost region is back, as a copy", 60_000, async () => {
    const { text, receipt: read } = await returned.get("/devices/eu-west/ada", near);
    return text === "Ada L." && read.servedBy.region === "eu-west" ? true : undefined;
  });
  expect((await returned.set("/devices/eu-west/ada", "A.")).receipt.position.cluster).toBe(to);
});
