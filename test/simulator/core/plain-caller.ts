import { CreateMode, type MeridianError } from "@meridian/wire";
import type { World } from "./world.ts";

const address = "plain";
const deadlineMs = 20_000;
/** The errors of a call that got no answer, or the answer that its outcome is unknown. */
const unclear = new Set(["UNKNOWN", "DEADLINE", "REGION_UNAVAILABLE"]);

/** Writes without a session or a request id, as etcd's clients do. No log recognizes a repeat. */
export class PlainCaller {
  readonly #world: World;
  /** The answer to each write, by its data: "done" or an error's code. */
  readonly #answers = new Map<string, string>();

  constructor(world: World) {
    this.#world = world;
    world.scene.join(address);
    world.clients.push(address);
  }

  /** Sends one write to one of the members, until the faults end. */
  step(targets: readonly string[]): void {
    const world = this.#world;
    const member = world.pick(targets);
    if (member === undefined || world.isHealing) return;
    const [mark, { leaderChanges }] = [`plain ${this.#answers.size}`, world.ledger];
    const [path, mode] = [`${world.stage.root}/plain-`, CreateMode.PERSISTENT_SEQUENTIAL];
    const channel = world.scene.network.openChannel(address, world.addressOf(member));
    const note = (answer: string): void => {
      channel.close();
      this.#answers.set(mark, answer);
      const hasOutlived = answer === "done" && world.ledger.leaderChanges > leaderChanges;
      if (hasOutlived) world.count("plain write across a leader change");
    };
    this.#answers.set(mark, "UNKNOWN");
    channel.execute({ create: { path, mode, data: Buffer.from(mark) } }, { deadlineMs }).then(
      () => note("done"),
      ({ code }: MeridianError) => note(code),
    );
  }

  /** Checks that an acknowledged write was applied once, a refused one never, and none twice. */
  check(): void {
    const { ledger } = this.#world;
    const applied = new Map<string, number>();
    for (const { kind, data } of ledger.history) {
      if (kind === "created") applied.set(data, (applied.get(data) ?? 0) + 1);
    }
    for (const [mark, answer] of this.#answers) {
      const times = applied.get(mark) ?? 0;
      const isRight = unclear.has(answer) ? times <= 1 : times === Number(answer === "done");
      if (!isRight) ledger.violate(`${mark} was answered ${answer}, and applied ${times} times`);
    }
  }
}
