/**
 * Members on two releases in one cluster apply the same log. Any command that the earlier release
 * can read must have the same outcome in both, or their replicas would diverge.
 */
import { join } from "node:path";

import { type Command, type NodeOperation, type Operation, Tree } from "@meridian/tree";
import { expect, test } from "vitest";

import { randomOf } from "./support/damage.ts";
import { earlierRelease, hasEarlierRelease } from "./support/earlier-release.ts";

const seeds = 150;
const steps = 120;
const zones = [
  { prefix: "/", consistency: "strict" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
  { prefix: "/shared", consistency: "eventual" },
];

test("both releases turn the same log into the same tree", async (context) => {
  context.skip(!hasEarlierRelease(), "needs commit 8d1e7d4 in the repository's history");
  const file = join(earlierRelease(), "packages/tree/dist/index.js");
  const { Tree: EarlierTree } = (await import(file)) as { readonly Tree: typeof Tree };
  for (let seed = 1; seed <= seeds; seed += 1) {
    const trees = [new EarlierTree(), new Tree()] as const;
    const log = new RandomLog(seed % 2 === 0 ? "global" : "us", randomOf(seed));
    for (let index = 1; index <= steps; index += 1) {
      const command = log.next(index, trees[0]);
      const [then, now] = trees.map((tree) => outcome(tree, index, command));
      expect(now, `seed ${seed}, entry ${index}`).toEqual(then);
    }
    expect(contentsOf(trees[1]), `seed ${seed}`).toEqual(contentsOf(trees[0]));
  }
});

/** Returns a command's outcome, without the text of error messages. */
function outcome(tree: Tree, index: number, command: Command): unknown {
  const { result, transactions, endedSessions } = tree.apply(index, 1, structuredClone(command));
  const told = JSON.stringify({ result, transactions, endedSessions }, (key, value: unknown) =>
    key === "message" ? undefined : value,
  );
  return JSON.parse(told);
}

function contentsOf(tree: Tree, path: string = "/"): readonly unknown[] {
  const names = tree.children(path)?.names ?? [];
  const below = names.flatMap((name) => contentsOf(tree, `${path === "/" ? "" : path}/${name}`));
  return [[path, tree.get(path)], ...below];
}

/** Generates random commands that the earlier release can read. */
class RandomLog {
  readonly #cluster: string;
  readonly #random: () => number;
  #timeMs = 1_000_000;

  constructor(cluster: string, random: () => number) {
    this.#cluster = cluster;
    this.#random = random;
  }

  next(index: number, tree: Tree): Command {
    this.#timeMs += Math.floor(this.#random() * 200);
    const isClient = index > 1 && this.#random() < 0.5;
    const session = isClient ? this.#pick([1, 2]) : 0;
    const issued = { session, sequence: isClient ? index - this.#pick([0, 0, 0, 5]) : 0 };
    const operation = index === 1 ? this.#founding() : this.#operation(isClient, tree);
    return { ...issued, acknowledged: 0, timeMs: this.#timeMs, operation };
  }

  #founding(): Operation {
    const table = Buffer.from(JSON.stringify(zones));
    return { kind: "bootstrap", cluster: this.#cluster, regions: ["eu", "us"], zones: table };
  }

  #operation(isClient: boolean, tree: Tree): Operation {
    const write = (): Operation => {
      const part = this.#part();
      return part.kind === "check" ? { kind: "multi", operations: [part] } : part;
    };
    const several = (): Operation => {
      return { kind: "multi", operations: Array.from({ length: 3 }, () => this.#part()) };
    };
    if (isClient) return this.#pick([write, write, several])();
    const session = this.#pick([1, 2]);
    const secret = Buffer.from("secret");
    const open = (): Operation => ({ kind: "open-session", session, secret, timeoutMs: 9_000 });
    const close = (): Operation => ({ kind: "close-session", session });
    const expire = (): Operation => ({ kind: "expire-sessions", sessions: [session], term: 1 });
    const reap = (): Operation => ({ kind: "reap", paths: tree.dueReaps(this.#timeMs, 50) });
    return this.#pick([write, write, write, several, open, open, open, close, expire, reap])();
  }

  #part(): NodeOperation {
    const root = this.#pick(this.#cluster === "global" ? ["/a"] : ["/regions/us", "/shared"]);
    const names = Array.from({ length: this.#pick([0, 1, 2]) }, () => this.#pick(["a", "b"]));
    const path = [root, ...names, this.#pick(["a", "b", "é"])].join("/");
    const data = Buffer.from(this.#pick(["", "x", "more"]));
    const version = this.#pick([-1, -1, 0, 1]);
    const mode = this.#pick([
      ...(["persistent", "persistent", "persistent-sequential", "ephemeral"] as const),
      ...(["container", "ttl"] as const),
    ]);
    const create: NodeOperation = {
      kind: "create",
      path,
      data,
      mode,
      ttlMs: mode === "ttl" ? 300 : 0,
      parents: this.#random() < 0.6,
    };
    return this.#pick<NodeOperation>([
      create,
      create,
      create,
      { kind: "set", path, data, version },
      { kind: "delete", path, version },
      { kind: "check", path, version },
    ]);
  }

  #pick<T>(from: readonly T[]): T {
    const found = from[Math.floor(this.#random() * from.length)];
    if (found === undefined) throw new Error("there is nothing to pick from");
    return found;
  }
}
