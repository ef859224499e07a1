import { between, oneOf } from "../platform/shape.ts";
import type { Life } from "./log.ts";
import type { Outcome, Patience } from "./site.ts";
import type { World } from "./world.ts";

/** Where a contender calls: a site, or the process of the SDK. */
export interface Entrance {
  readonly name: string;
  readonly mayFail: boolean;
}

/** A lock or a leadership that a call has returned. */
export interface Grant {
  /** The path of the holder's key. */
  readonly path: string;
  /** Aborted when the client learns by itself that it may have lost the lock. */
  readonly lost?: AbortSignal;
  /** Tries to release it, and returns whether that has succeeded. */
  release(): Promise<boolean>;
}

/** One client's turn at a lock or an election, through one way in. */
export interface Contender<At extends Entrance> {
  readonly name: string;
  /** The prefix of the paths of the queue's keys. */
  readonly queue: string;
  /** Recognizes the contender's keys. Undefined if they look like those of others. */
  readonly isOwn: ((life: Life) => boolean) | undefined;
  /** The other entrances at which the call may be repeated with the same lease. */
  readonly others: readonly At[];
  /** Waits for the lock. The answer is undefined if the contender's lease has ended. */
  ask(at: At, patience: Patience | undefined): Promise<Outcome<Grant | undefined>>;
  /** Waits for as long as it holds the lock. Without this, the time is drawn. */
  readonly dwell?: () => Promise<void>;
  /** Tries to end the contender's lease, if it has one, and returns whether that has succeeded. */
  readonly revoke?: (() => Promise<boolean>) | undefined;
}

/** Asks for a lock, holds it for a while and releases it, and has the model judge each step. */
export async function contend<At extends Entrance>(
  world: World,
  contender: Contender<At>,
  first: At,
): Promise<void> {
  const { holders, random, counter } = world;
  const { name, queue, isOwn, others } = contender;
  const entrances = [first];
  let outcome = await contender.ask(first, world.patience());
  if (outcome.kind === "done" && !first.mayFail && isOwn) holders.keptPlace(queue, name, isOwn);
  if (outcome.kind !== "done" && others.length > 0 && world.paceMs > 0 && random() < 0.5) {
    entrances.push(oneOf(random, others));
    counter.count("locks asked again");
    outcome = await contender.ask(entrances[1]!, world.patience());
  }
  if (outcome.kind === "done" && outcome.answer) await hold(world, contender, outcome.answer);
  const isHit = (): boolean => entrances.some(({ mayFail }) => mayFail);
  if (isHit() || outcome.kind === "failed") return await abandon(world, contender, isOwn);
  if (outcome.kind === "done") return;
  // A fault may yet hit the entrance, before that has withdrawn the key.
  world.audits.unshift(() => isHit() && holders.excuse(queue, isOwn));
  await leave(world, contender, entrances.length > 1);
}

/**
 * Expects the servers to withdraw the key of a caller that has left. But if its turn comes before
 * they hear of that, they have answered, and the contender holds a lock without knowing it.
 *
 * A repeated call cannot know whether the earlier one has answered so. It finishes its write, reads
 * the queue, and withdraws the key only while another is ahead, which takes three round trips.
 */
async function leave(
  world: World,
  contender: Contender<Entrance>,
  isRepeated: boolean,
): Promise<void> {
  await world.sleep((isRepeated ? 3 : 1) * world.tripMs);
  const [first] = world.holders.keysOf(contender.queue);
  if (first === undefined || contender.isOwn?.(first) === false)
    world.counter.count("waiters that leave");
  else await abandon(world, contender, (life) => life === first);
}

/** Allows a key to stay, and ends its lease, so that it does not block the queue. */
async function abandon(
  world: World,
  { queue, revoke }: Contender<Entrance>,
  isOwn: Contender<Entrance>["isOwn"],
): Promise<void> {
  world.holders.excuse(queue, isOwn);
  if (revoke) await persist(world, revoke);
}

/** Repeats an attempt until it succeeds. */
async function persist(world: World, attempt: () => Promise<boolean>): Promise<void> {
  while (!(await attempt())) await world.sleep(300);
}

async function hold(
  world: World,
  { name, queue, dwell }: Contender<Entrance>,
  grant: Grant,
): Promise<void> {
  world.tell(`${name} holds ${grant.path}`);
  const end = world.holders.acquire(queue, name, grant.path);
  grant.lost?.addEventListener("abort", end);
  if (world.holders.keysOf(queue).length > 1) world.counter.count("contended locks");
  const forMs = between(world.random, 1, oneOf(world.random, [50, 300, 1_000, 6_000]));
  let onRewritten: (path: string) => void = () => undefined;
  // Two calls write one key, and one of them may be about to withdraw it. A release is worst now.
  const rewritten = new Promise<void>((resolve) => {
    onRewritten = (path) => {
      if (path.startsWith(queue) && path !== grant.path) resolve();
    };
  });
  world.log.onRewritten.add(onRewritten);
  if (world.paceMs > 0) await Promise.race([dwell?.() ?? world.doze(forMs), rewritten]);
  world.log.onRewritten.delete(onRewritten);
  end();
  await persist(world, () => grant.release());
}

/** Has the model check a queue at the end of the run. */
export function auditQueue(world: World, queue: string): void {
  let waiters = 0;
  world.closing.signal.addEventListener("abort", () => {
    // Once all loops have ended, no client waits, and a key is only about to be withdrawn.
    if (world.loops.size > 0) waiters = world.holders.keysOf(queue).length;
  });
  world.audits.push(() => {
    world.holders.audit(queue);
    // Only a key that has stayed can have kept the last waiters from their turns.
    if (waiters > 0 && world.holders.keysOf(queue).length === 0)
      world.report("call hangs", `${waiters} waiters of ${queue} never had their turns`);
  });
}
