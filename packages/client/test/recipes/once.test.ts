/** A recipe's write takes effect once, also if its answer never comes. */
import { MeridianError } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import type { Meridian } from "../../src/client.ts";
import { clientOf, loseAnswer, recipeScene } from "../fakes/recipe-scene.ts";
import { codeOf, isGlobal } from "../fakes/scene.ts";

const strict = { consistency: "strict" } as const;
const path = "/locks/value";

interface Case {
  readonly method: "create" | "set" | "delete";
  prepare?(client: Meridian): Promise<unknown>;
  call(client: Meridian): Promise<unknown>;
  undo(client: Meridian): Promise<unknown>;
  isDone(client: Meridian): Promise<boolean>;
}

const field = {
  call: (it) => it.replicatedMap(path).set("theme", "dark"),
  isDone: async (it) => (await it.replicatedMap(path).get("theme", strict)) === "dark",
} satisfies Partial<Case>;

const cases: Readonly<Record<string, Case>> = {
  raise: {
    method: "create",
    call: (it) => it.barrier(path).raise(),
    undo: (it) => it.barrier(path).lift(),
    isDone: (it) => it.barrier(path).isRaised(),
  },
  lift: {
    method: "delete",
    prepare: (it) => it.barrier(path).raise(),
    call: (it) => it.barrier(path).lift(),
    undo: (it) => it.barrier(path).raise(),
    isDone: async (it) => !(await it.barrier(path).isRaised()),
  },
  "set of a field": {
    ...field,
    method: "set",
    prepare: (it) => it.replicatedMap(path).set("theme", "light"),
    undo: (it) => it.replicatedMap(path).set("theme", "light"),
  },
  "first set of a map": { ...field, method: "create", undo: (it) => it.delete(path) },
  "addition of an element": {
    method: "set",
    prepare: (it) => it.replicatedSet(path).add("bob"),
    call: (it) => it.replicatedSet(path).add("ann"),
    undo: (it) => it.replicatedSet(path).delete("ann"),
    isDone: (it) => it.replicatedSet(path).has("ann", strict),
  },
};

/** Makes the call, whose first write ends with UNKNOWN after `meanwhile`. */
async function inDoubt(
  own: Case,
  meanwhile: (write: () => Promise<unknown>, other: Meridian) => Promise<unknown>,
) {
  const scene = await recipeScene(2);
  const { runtime } = scene.fleet;
  const [client, other] = [clientOf(scene, 0), clientOf(scene, 1)];
  await runtime.until(own.prepare?.(client) ?? Promise.resolve());
  const write = client[own.method].bind(client) as (...args: unknown[]) => Promise<unknown>;
  vi.spyOn(client, own.method).mockImplementationOnce(async (...args: unknown[]) => {
    await meanwhile(() => write(...args), other);
    throw new MeridianError("UNKNOWN", "the answer was lost");
  });
  const code = await runtime.until(codeOf(own.call(client)));
  return { code, isDone: await runtime.until(own.isDone(other)) };
}

test.for(Object.entries(cases))("a %s does not undo a later write", async ([, own]) => {
  const outcome = await inDoubt(own, (write, other) => write().then(() => own.undo(other)));
  expect(outcome).toEqual({ code: "UNKNOWN", isDone: false });
});

test.for(Object.entries(cases))("a %s that is found stored resolves", async ([, own]) => {
  expect(await inDoubt(own, (write) => write())).toEqual({ code: "none", isDone: true });
});

test.for([
  ["offer", "multi", (it: Meridian) => it.queue(path).offer("job")],
  ["addition", "create", (it: Meridian) => it.counter(path).add(1)],
] as const)("a first %s is not repeated after its path was deleted", async ([, kind, call]) => {
  const scene = await recipeScene(1);
  const { fleet } = scene;
  const [client, operator] = [await fleet.client({ strictDeadlineMs: 1_000 }), clientOf(scene, 0)];
  await fleet.runtime.until(client.counter("/locks/other").add(1));
  loseAnswer(scene, kind);
  const code = codeOf(call(client));
  await fleet.runtime.run(500);
  await fleet.runtime.until(operator.delete(path, { recursive: true }));
  expect(await fleet.runtime.until(code)).toBe("UNKNOWN");
  expect((await fleet.runtime.until(operator.exists(path, strict))).exists).toBe(false);
});

test("an addition is not repeated after a plain write has dropped its mark", async () => {
  const scene = await recipeScene(1);
  const { fleet } = scene;
  const [client, other] = [await fleet.client({ strictDeadlineMs: 1_000 }), clientOf(scene, 0)];
  await fleet.runtime.until(client.counter(path).add(1));
  loseAnswer(scene, "set");
  const code = codeOf(client.counter(path).add(10));
  await fleet.runtime.run(500);
  await fleet.runtime.until(other.set(path, "111"));
  expect(await fleet.runtime.until(code)).toBe("UNKNOWN");
  expect(await fleet.runtime.until(other.counter(path).get(strict))).toBe(111);
});

test("a client's overlapping changes of a map take effect in their order", async () => {
  const scene = await recipeScene(1);
  const { runtime } = scene.fleet;
  const map = clientOf(scene, 0).replicatedMap(path);
  await runtime.until(map.set("kept", 1));
  const calls = [map.set("gone", 1), map.delete("gone"), map.set("kept", 2), map.set("kept", 1)];
  await runtime.until(Promise.all(calls));
  expect(await runtime.until(map.entries(strict))).toEqual(new Map([["kept", 1]]));
});

test("a lost edit is repeated while its znode is unchanged", async () => {
  const outcome = await inDoubt(cases["set of a field"]!, () => Promise.resolve());
  expect(outcome).toEqual({ code: "none", isDone: true });
});

test("a repeated report resolves only once it is stored", async () => {
  const scene = await recipeScene(1);
  const { fleet } = scene;
  const instance = { service: "web", address: "10.0.0.7", port: 80 };
  const own = await fleet.runtime.until(clientOf(scene, 0).discovery(path).register(instance));
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  const report = () => fleet.runtime.until(codeOf(own.report("down", { deadlineMs: 3_000 })));
  expect([await report(), await report()]).toEqual(["DEADLINE", "DEADLINE"]);
});

test("two tasks of one client do not share a member's name", async () => {
  const scene = await recipeScene(1);
  const { runtime } = scene.fleet;
  const members = clientOf(scene, 0).membership(path);
  const first = await runtime.until(members.join({ name: "w1", data: "first" }));
  const late = members.join({ name: "w1", data: "late", deadlineMs: 4_000 });
  const second = members.join({ name: "w1", data: "second" });
  expect(await runtime.until(codeOf(late))).toBe("DEADLINE");
  await runtime.run(1_000);
  expect(await runtime.until(members.members(strict))).toMatchObject([{ text: "first" }]);
  await runtime.until(first.leave());
  expect((await runtime.until(second)).isPresent).toBe(true);
  expect(await runtime.until(members.members(strict))).toMatchObject([{ text: "second" }]);
});

test("a recipe's data is written as it was at the call", async () => {
  const scene = await recipeScene(1);
  const { runtime } = scene.fleet;
  const client = clientOf(scene, 0);
  const scratch = Buffer.from("one");
  const queue = client.queue("/locks/queue");
  const calls = [
    client.semaphore("/locks/pool", 1).acquire({ data: scratch }),
    client.persistentNode("/locks/node", scratch).ready,
    queue.offer(scratch),
  ];
  scratch.write("two");
  await runtime.until(Promise.all(calls));
  const found = await runtime.until(
    Promise.all([
      client
        .semaphore("/locks/pool", 1)
        .holders()
        .then(([holder]) => holder),
      client.get("/locks/node", strict),
      queue.take(),
    ]),
  );
  expect(found.map((it) => it?.text)).toEqual(["one", "one", "one"]);
});
