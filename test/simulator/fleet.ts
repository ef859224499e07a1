import { type ChildProcess, fork } from "node:child_process";
import { rm } from "node:fs/promises";
import type { SourceChange } from "./plant.ts";
import type { Outcome } from "./scenario.ts";
import { bundleWorker } from "./worker-bundle.ts";
import type { Assignment, Report } from "./worker.ts";

/** Options for a fleet of workers. */
export interface FleetOptions {
  readonly scenario: string;
  /** The first and last seed, both inclusive. */
  readonly from: number;
  readonly to: number;
  readonly workers: number;
  /** Real-time limit per seed. A seed that exceeds it fails, and its worker is killed. */
  readonly seedMsMax: number;
  /** Called for each seed, in any order. Return true to stop the run. */
  readonly onOutcome: (outcome: Outcome) => boolean;
  /** A bug to plant. It must fit the sources. */
  readonly plant?: SourceChange | undefined;
  /** Whether the workers print every event, and name the source files in stack traces. */
  readonly events?: boolean;
}

/** Seeds per batch: enough to keep a worker busy, but few enough that all finish together. */
const chunkSeeds = 10;
const errorCharactersMax = 8_000;

interface Crew {
  readonly child: ChildProcess;
  /** The worker's remaining seeds, or undefined if it is idle or gone. */
  todo: { next: number; readonly to: number } | undefined;
  /** The tail of the worker's standard error. */
  errors: string;
  timer: NodeJS.Timeout | undefined;
}

/** Child processes that share a range of seeds. A worker that dies or hangs fails only its seed. */
export class Fleet {
  readonly #options: FleetOptions;
  readonly #crews = new Set<Crew>();
  #next: number;
  #program = "";
  #over = false;
  #done: () => void = () => undefined;

  constructor(options: FleetOptions) {
    this.#options = options;
    this.#next = options.from;
  }

  /** Resolves when all seeds have run, or when `onOutcome` stops the run. */
  async run(): Promise<void> {
    const { from, to, workers, plant } = this.#options;
    const done = new Promise<void>((resolve) => (this.#done = resolve));
    this.#program = await bundleWorker(plant);
    const count = this.#over ? 0 : Math.min(workers, Math.ceil((to - from + 1) / chunkSeeds));
    for (let made = 0; made < count; made += 1) this.#launch(undefined);
    await done;
    await rm(this.#program);
  }

  /** Stops all workers immediately. */
  stop(): void {
    this.#over = true;
    for (const crew of this.#crews) this.#dismiss(crew);
    this.#settle();
  }

  #launch(todo: Crew["todo"]): void {
    const { events } = this.#options;
    const child = fork(this.#program, {
      execArgv: events === true ? ["--enable-source-maps"] : [],
      stdio: ["ignore", events === true ? "inherit" : "ignore", "pipe", "ipc"],
    });
    const crew: Crew = { child, todo: undefined, errors: "", timer: undefined };
    this.#crews.add(crew);
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      crew.errors = (crew.errors + text).slice(-errorCharactersMax);
    });
    child.on("message", (report: Report) => this.#onReport(crew, report));
    child.on("close", (code, signal) => {
      this.#lose(crew, `the worker ended with ${signal ?? `status ${code}`}`);
    });
    child.on("error", (error) => this.#lose(crew, `the worker failed: ${error.message}`));
    this.#assign(crew, todo);
  }

  #assign(crew: Crew, left: Crew["todo"]): void {
    const { scenario, to: end, events = false } = this.#options;
    if (left === undefined && this.#next > end) {
      this.#dismiss(crew);
      return this.#settle();
    }
    const from = left?.next ?? this.#next;
    const to = left?.to ?? Math.min(end, from + chunkSeeds - 1);
    if (left === undefined) this.#next = to + 1;
    crew.todo = { next: from, to };
    const assignment: Assignment = { scenario, from, to, events };
    crew.child.send(assignment);
    this.#guard(crew);
  }

  #onReport(crew: Crew, { outcome, broken }: Report): void {
    const { todo } = crew;
    if (todo === undefined || this.#over) return;
    todo.next = outcome.seed + 1;
    if (this.#options.onOutcome(outcome)) return this.stop();
    if (broken) this.#replace(crew, todo);
    else if (todo.next > todo.to) this.#assign(crew, undefined);
    else this.#guard(crew);
  }

  /** Starts the timeout for the worker's next seed. */
  #guard(crew: Crew): void {
    const { seedMsMax } = this.#options;
    clearTimeout(crew.timer);
    crew.timer = setTimeout(() => {
      this.#lose(crew, `the seed was not done within ${seedMsMax / 1000} s`);
    }, seedMsMax);
  }

  /** Handles a dead or hung worker: its seed fails, and another worker runs the rest. */
  #lose(crew: Crew, why: string): void {
    const { todo, errors } = crew;
    if (!this.#crews.has(crew)) return;
    this.#dismiss(crew);
    if (todo === undefined || this.#over) return this.#settle();
    const error = errors === "" ? why : `${why}\n${errors}`;
    const failure = { error, setup: [], lastEvents: [] };
    const outcome: Outcome = { seed: todo.next, hash: "", counts: {}, failure };
    if (this.#options.onOutcome(outcome)) return this.stop();
    this.#replace(crew, { next: todo.next + 1, to: todo.to });
  }

  /** Starts a new worker for the remaining seeds. */
  #replace(crew: Crew, rest: NonNullable<Crew["todo"]>): void {
    this.#dismiss(crew);
    if (rest.next <= rest.to) this.#launch(rest);
    else if (this.#next <= this.#options.to) this.#launch(undefined);
    this.#settle();
  }

  #settle(): void {
    if (this.#crews.size === 0 && (this.#over || this.#next > this.#options.to)) this.#done();
  }

  #dismiss(crew: Crew): void {
    clearTimeout(crew.timer);
    crew.todo = undefined;
    this.#crews.delete(crew);
    crew.child.kill("SIGKILL");
  }
}
