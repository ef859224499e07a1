import { MeridianError } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import type { Committed } from "../recipes/commits.ts";
import type { Surroundings } from "../recipes/workload.ts";
import { dwell, placeOf, tried, withReused } from "./calls.ts";

/** All tasks of all clients join under one name. A znode's text is `<member> <revision>`. */
export class Members {
  readonly #world: Surroundings;
  readonly #stored = new Set<string>();
  /** The members that have joined, and have not begun to leave. */
  readonly #staying = new Set<string>();

  constructor(world: Surroundings) {
    this.#world = world;
    world.commits.judgeBy((committed) => this.#judge(committed));
  }

  async join(process: ClientProcess): Promise<void> {
    const list = process.client.membership(`${placeOf(process)}/app/members`);
    const id = process.nextValue();
    const joining = withReused(`${id} 0`, (data) => {
      return list.join({ name: "worker", data, deadlineMs: 3_000 });
    });
    const own = await tried(joining);
    if (own instanceof MeridianError) return;
    this.#staying.add(id);
    this.#mustHave(`${id} 0`);
    this.#world.counter.count("joins");
    await dwell(process);
    const setting = withReused(`${id} 1`, (data) => own.setData(data, { deadlineMs: 3_000 }));
    if (!((await tried(setting)) instanceof MeridianError)) this.#mustHave(`${id} 1`);
    this.#staying.delete(id);
    await own.leave();
  }

  #mustHave(text: string): void {
    must(this.#stored.has(text), () => `a call has resolved, but no member has had "${text}"`);
  }

  #judge({ change: { path, kind }, text, before, isExcused }: Committed): void {
    if (!path.endsWith("/members/worker")) return;
    this.#stored.add(text);
    const [owner] = before?.split(" ") ?? [];
    if (owner === undefined || isExcused) return;
    const isOwn = kind === "deleted" ? !this.#staying.has(owner) : text.startsWith(`${owner} `);
    must(isOwn, () => `the znode of the member ${owner} was ${kind} by another`);
  }
}
