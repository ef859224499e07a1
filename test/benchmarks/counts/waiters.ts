/**
 * `waiters.ts WAY COUNT`: counts what a write takes, before and after that many clients have queued
 * at a lock which the write does not concern. Prints a `WaitersCost` as JSON.
 */
import { setImmediate as turn } from "node:timers/promises";
import { doorQueues, openBothDoors } from "@meridian/doors/harness";
import { CallMeter, type Executed } from "./call-meter.ts";
import { Stage } from "./stage.ts";

/** What the same writes took without and with waiters. */
export interface WaitersCost {
  readonly alone: Pick<Executed, "calls" | "steps">;
  readonly beside: Pick<Executed, "calls" | "steps">;
}

const [way = "", count] = [process.argv[2], Number(process.argv[3])];
const root = "/regions/us-west/doors";
const writes = 100;

const meter = new CallMeter();
const stage = await Stage.start([{ cluster: "us-west", voters: 1 }]);
const { scene } = stage;
const member = await stage.group(0).led();
const { node } = member.place;
const writer = await stage.client("writer", node);
await scene.clock.settled(writer.create(`${root}/lock`, "", { parents: true }));
await scene.clock.settled(writer.create(`${root}/unrelated`, ""));
const doors = await openBothDoors(member, root, stage.group(0).life(node).clock);
await scene.run(1_000);

/** Runs the clock and serves the sockets until a condition holds. */
async function until(holds: () => boolean): Promise<void> {
  while (!holds()) {
    await scene.run(1);
    await turn();
  }
}

async function costOfWrites(): Promise<Pick<Executed, "calls" | "steps">> {
  meter.reset();
  for (let done = 0; done < writes; done += 1) {
    await scene.clock.settled(writer.set(`${root}/unrelated`, String(done)));
  }
  const { calls, steps } = meter.take();
  return { calls, steps };
}

async function queueInSdk(): Promise<void> {
  const places = Array.from({ length: count }, (_, place) => place);
  const clients = [];
  for (const place of places) clients.push(await stage.client(`c${place}`, node));
  for (const client of clients) {
    const path = `${root}/lock`;
    void (way === "the SDK's lock" ? client.lock(path).acquire() : client.election(path).elect());
  }
  await until(() => member.sessions.watches.size >= count - 1);
}

const alone = await costOfWrites();
if (way in doorQueues) {
  let isQueued = false;
  void doorQueues[way]?.(doors, count).then(() => (isQueued = true));
  await until(() => isQueued);
} else await queueInSdk();
await until(() => member.tree.stat(`${root}/lock`)?.numChildren === count);
// Waiters look at the queue after they have entered it.
for (let level = -1; level !== member.tree.appliedIndex;) {
  level = member.tree.appliedIndex;
  let turns = 0;
  await until(() => (turns += 1) > 100);
}
const beside = await costOfWrites();
if (member.tree.stat(`${root}/lock`)?.numChildren !== count) throw new Error("waiters have left");
process.stdout.write(JSON.stringify({ alone, beside }), () => process.exit(0));
