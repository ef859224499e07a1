import { MeridianError } from "@meridian/client";
import { znode } from "../doors/znode-work.ts";
import { ClientProcess } from "../platform/client-process.ts";
import { oneOf } from "../platform/shape.ts";
import { auditQueue, contend, type Contender, type Entrance, type Grant } from "./contention.ts";
import { Register } from "./register.ts";
import { judgeError, type Outcome, type Patience } from "./site.ts";
import type { World } from "./world.ts";

/** The options with which the SDK's caller leaves. */
interface Limits {
  readonly signal: AbortSignal;
  readonly deadlineMs?: number;
}

/** In each region with a regional node, a client of the SDK writes, reads and contends. */
export async function sdkWork(world: World): Promise<void> {
  const recipe = oneOf(world.random, ["lock", "election"] as const);
  auditQueue(world, `/global/sdk-${recipe}/`);
  const programs = world.scene.regions.map((region) => new Program(world, region));
  await Promise.all(programs.map((program) => program.connect()));
  for (const program of programs) {
    world.repeat(`writes of ${program.name}`, () => program.write());
    for (const thread of [1, 2]) {
      const step = () => contend(world, program.contender(recipe), program);
      world.repeat(`${recipe} ${thread} of ${program.name}`, step);
    }
  }
}

class Program implements Entrance {
  readonly name: string;
  readonly #world: World;
  readonly #process: ClientProcess;
  readonly #register: Register;

  constructor(world: World, region: string) {
    this.name = `sdk-${region}`;
    this.#world = world;
    world.join(this.name, region);
    this.#process = new ClientProcess(world.scene, this.name, region, { ended: () => undefined });
    this.#register = new Register(world, znode, this.name);
  }

  /** The SDK moves to another node by itself, so the loss of one voter excuses nothing. */
  get mayFail(): boolean {
    return this.#world.siteOf(`${this.#process.region}-1`)!.mayFail;
  }

  async connect(): Promise<void> {
    const world = this.#world;
    const endpoints = world.sites.map(({ name }) => name);
    await this.#process.connect(endpoints, 6_000);
    world.audits.push(() => {
      const expiry = this.#process.sessions.find(({ state }) => state === "expired");
      if (expiry && !this.mayFail) world.report("session ends", `${this.name} at ${expiry.atMs}`);
    });
  }

  async write(): Promise<void> {
    const [world, { client }] = [this.#world, this.#process];
    const value = world.nextValue();
    const judgeWrite = this.#register.begin(true);
    const set = (limits: Limits) => client.set(znode, value, limits);
    const written = await this.#call("set", value, world.patience(), set);
    if (written.kind === "done") judgeWrite({ value, count: written.answer.stat.version + 1 });
    const consistency = oneOf(world.random, ["strict", "regional"] as const);
    const judgeRead = this.#register.begin(consistency === "strict");
    const read = await this.#call("get", "", undefined, () => client.get(znode, { consistency }));
    if (read.kind !== "done") return;
    const { data, stat } = read.answer;
    judgeRead({ value: Buffer.from(data).toString(), count: stat.version + 1 });
  }

  contender(recipe: "lock" | "election"): Contender<Program> {
    const [path, data] = [`/global/sdk-${recipe}`, this.#world.nextValue("@")];
    const acquire = async (limits: Limits): Promise<Grant> => {
      const { client } = this.#process;
      const options = { ...limits, data };
      const held = await (recipe === "lock"
        ? client.lock(path).acquire(options)
        : client.election(path).elect(options));
      const giveBack = () => ("resign" in held ? held.resign() : held.release());
      const release = async () =>
        (await this.#call("release", "", undefined, giveBack)).kind === "done";
      return { path: held.path, lost: held.lost, release };
    };
    return {
      name: `${data} of ${this.name}`,
      queue: `${path}/`,
      isOwn: ({ value }) => value === data,
      others: [],
      ask: (_, patience) => this.#call(recipe, data, patience, acquire, this.#world.closing.signal),
    };
  }

  async #call<T>(
    method: string,
    value: string,
    patience: Patience | undefined,
    run: (limits: Limits) => Promise<T>,
    closing?: AbortSignal,
  ): Promise<Outcome<T>> {
    const world = this.#world;
    const [gone, title] = [new AbortController(), `sdk ${method} ${value} of ${this.name}`];
    const dueMs = world.nowMs() + (patience?.forMs ?? Infinity);
    const leave = (): void => gone.abort();
    const stopTimer =
      patience?.kind === "gives up" && world.scene.clock.after(patience.forMs, leave);
    const deadline = patience?.kind === "deadline" && { deadlineMs: patience.forMs };
    closing?.addEventListener("abort", leave);
    world.tell(`${title} begins`);
    try {
      const answer = await run({ signal: gone.signal, ...deadline });
      world.counter.count(`sdk ${method}`);
      world.tell(`${title}: done`);
      return { kind: "done", answer };
    } catch (error) {
      if (gone.signal.aborted || world.nowMs() + world.tripMs >= dueMs) {
        world.tell(`${title}: left`);
        world.sendings.abandon(value, this.name);
        return { kind: "left" };
      }
      if (error instanceof MeridianError && error.code === "SESSION_EXPIRED") this.#process.renew();
      else judgeError(world, `${title} failed: ${String(error)}`, error, this.mayFail);
      return { kind: "failed" };
    } finally {
      if (stopTimer) stopTimer();
      closing?.removeEventListener("abort", leave);
    }
  }
}
