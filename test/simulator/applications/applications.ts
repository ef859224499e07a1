import type { MultiOperation } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import { oneOf } from "../platform/shape.ts";
import { operatorMark } from "../recipes/commits.ts";
import { places } from "../recipes/coordination.ts";
import { Run } from "../recipes/run.ts";
import { type Surroundings, surely, type Task, type Workload } from "../recipes/workload.ts";
import type { Scenario } from "../scenario.ts";
import { placeOf, scribble, tried } from "./calls.ts";
import { Guards } from "./guards.ts";
import { Jobs, quotas } from "./jobs.ts";
import { Members } from "./members.ts";
import { Owners } from "./owners.ts";
import { Values } from "./values.ts";

/** Applications use recipes at their edges, and the committed changes judge them. */
export const applications: Scenario = {
  name: "applications",
  description: "guards, repeats, quotas and recoveries of recipes, beside an operator who deletes",
  run: async (seed, trace) => await new Run(seed, trace, (world) => new Work(world)).run(),
  required: {
    clientStops: 0.6,
    swallowedAnswers: 0.4,
    regionLosses: 0.2,
    guardedWrites: 0.95,
    lateGuards: 0.9,
    lossesHeard: 0.7,
    stoppedWrites: 0.1,
    joins: 0.95,
    fields: 0.95,
    doubts: 0.05,
    acks: 0.95,
    fullQuotas: 0.7,
    deletedNodes: 0.9,
    deletedPaths: 0.7,
  },
};

/** Longer than any session. */
const freezeMs = 6_000;

class Work implements Workload {
  readonly tasks: readonly (readonly [number, Task])[];
  readonly #world: Surroundings;
  readonly #jobs: Jobs;
  #isCalm = false;

  constructor(world: Surroundings) {
    this.#world = world;
    const owners = new Owners(world);
    const [guards, members] = [new Guards(world, owners), new Members(world)];
    const values = new Values(world);
    this.#jobs = new Jobs(world, owners);
    const twice: readonly (readonly [number, Task])[] = [
      [0.7, (by) => guards.hold(by)],
      [0.5, (by) => members.join(by)],
      [0.6, (by) => values.setField(by)],
      [0.7, (by) => this.#jobs.offer(by)],
      [0.5, (by) => this.#jobs.take(by)],
    ];
    this.tasks = [
      ...twice,
      ...twice,
      [0.7, (by) => values.count(by)],
      [0.7, (by) => this.#operate(by)],
    ];
    world.commits.judgeBy(({ change: { path }, text }) => {
      must(!text.includes(scribble), () => `${path} has a reused buffer: ${text}`);
    });
  }

  async prepare([process]: readonly ClientProcess[]): Promise<void> {
    if (process === undefined) return;
    const { client } = process;
    for (const place of places) {
      for (const name of ["ledger", operatorMark]) await client.create(`${place}/${name}`);
    }
    await client.create("/meridian/quotas", JSON.stringify(quotas));
  }

  calm(): void {
    this.#isCalm = true;
  }

  async probe(process: ClientProcess): Promise<void> {
    const { client, runtime } = process;
    for (const place of places) {
      await surely(process, async () => {
        await client.set(`${place}/ledger`, "back");
        await (await client.semaphore(`${place}/app/pool`, 2).acquire()).release();
        await (await client.membership(`${place}/app/members`).join({ name: "worker" })).leave();
        await this.#jobs.drain(process, place);
      });
    }
    // The session is over, and a write must not get lost with it.
    runtime.stop(freezeMs);
    await runtime.pause(1);
    await surely(process, () => client.set(`${placeOf(process)}/ledger`, "thawed"));
  }

  check(): void {
    this.#jobs.check();
  }

  /** Deletes a holder's znode or a whole recipe, in one transaction with the operator's mark. */
  async #operate(process: ClientProcess): Promise<void> {
    const { commits, counter } = this.#world;
    const { chance, client } = process;
    const place = placeOf(process);
    const isWhole = chance() < 0.3;
    const roots = ["app/pool", "app/lock", "app/members", "app/map", "app/count", "team/jobs"];
    const paths = isWhole
      ? roots.map((root) => `${place}/${root}`)
      : commits.below(place).flatMap(({ path, stat }) => (stat.ephemeralOwner ? path : []));
    if (this.#isCalm || paths.length === 0) return;
    const root = oneOf(chance, paths);
    const doomed = [...commits.below(root).map(({ path }) => path), root];
    const deletes = doomed.map((path): MultiOperation => ({ kind: "delete", path }));
    const mark = { kind: "set", path: `${place}/${operatorMark}`, data: "" } as const;
    const deleting = client.multi([mark, ...deletes]);
    const outcome = await tried(deleting, "NO_NODE", "NOT_EMPTY", "SESSION_EXPIRED");
    if (!(outcome instanceof Error)) counter.count(isWhole ? "deletedPaths" : "deletedNodes");
  }
}
