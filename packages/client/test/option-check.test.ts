import { expect, test } from "vitest";
import type { Meridian } from "../src/client.ts";
import { checkOptions } from "../src/option-check.ts";
import { optionNames } from "../src/option-names.ts";
import type { CreateOptions, OperationOptions } from "../src/index.ts";
import { everyCall } from "./fakes/every-call.ts";
import { FakeFleet } from "./fakes/fake-fleet.ts";

function refusal(key: string, meant: string): object {
  const description = `unknown option "${key}"; did you mean "${meant}"?`;
  return { code: "BAD_ARGUMENTS", description };
}

test.each([
  ["ephemral", "ephemeral"],
  ["ephimiral", "ephemeral"],
  ["Ephemeral", "ephemeral"],
  ["parent", "parents"],
  ["singal", "signal"],
  ["ttl", "ttlMs"],
  ["ttlSeconds", "ttlMs"],
  ["deadline", "deadlineMs"],
  ["dedline", "deadlineMs"],
  ["deadline_ms", "deadlineMs"],
])("%s is refused as a misspelling of %s", (key, meant) => {
  const options: CreateOptions = { [key]: 1 };
  expect(() => checkOptions(options, optionNames.create)).toThrow(
    expect.objectContaining(refusal(key, meant)),
  );
});

test("a misspelling is refused beside the default that it was to replace", () => {
  const given = { parents: false, parnets: true };
  const options: CreateOptions = given;
  expect(() => checkOptions(options, optionNames.create)).toThrow("parents");
});

test.each<[string, object]>([
  [
    "the options of other calls",
    Object.fromEntries(
      Object.values(optionNames)
        .flat()
        .map((name) => [name, 1]),
    ),
  ],
  ["a program's own settings", { timeout: 1, node: 1, code: 1, session: 1, logLevel: 1, "": 1 }],
  ["a key without a value", { ephemral: undefined }],
  ["an inherited key", Object.create({ ephemral: true }) as object],
  ["the setting from which an option is computed", { deadline: "5s", deadlineMs: 5_000 }],
])("%s may be among the options", (_, given) => {
  const options: CreateOptions = given;
  expect(() => checkOptions(options, optionNames.create)).not.toThrow();
});

test("a list of names compiles only if it has the keys of the type", () => {
  const options: OperationOptions = {};
  // @ts-expect-error The list lacks `deadlineMs`.
  expect(() => checkOptions(options, optionNames.signal)).not.toThrow();
  // @ts-expect-error The type lacks `version`.
  expect(() => checkOptions(options, optionNames.version)).not.toThrow();
});

test("every call refuses a misspelt option, and writes nothing", async () => {
  const fleet = new FakeFleet();
  const calls = await everyCall(fleet, await fleet.client());
  const applied = fleet.cluster("global").applied.length;
  const outcomes: Record<string, unknown> = {};
  for (const [name, call] of Object.entries(calls)) {
    if (call.length === 0) continue;
    const calling = async (): Promise<unknown> => await call({ singal: 1 });
    outcomes[name] = await fleet.runtime.until(calling()).catch((error: unknown) => error);
  }
  const expected = Object.keys(outcomes).map((name) => [name, refusal("singal", "signal")]);
  expect(outcomes).toMatchObject(Object.fromEntries(expected));
  expect(fleet.cluster("global").applied).toHaveLength(applied);
});

const nested: [string, string, (client: Meridian, given: object) => unknown][] = [
  ["sessionTimeout", "sessionTimeoutMs", (client, given) => client.sibling(given)],
  ["outstandingmax", "outstandingMax", (client, limits) => client.sibling({ limits })],
  ["maxx", "max", (client, given) => client.queue("/locks/q", given)],
  ["prioirty", "priority", (client, given) => client.priorityQueue("/locks/q").offer("", given)],
  ["delay", "delayMs", (client, given) => client.delayQueue("/locks/q").offer("", given)],
  ["stratgy", "strategy", (client, given) => client.discovery("/locks/d").view("a").pick(given)],
  ["verison", "version", (client, it) => client.multi([{ kind: "check", path: "/locks", ...it }])],
  ["ttl", "ttlMs", (client, it) => client.multi([{ kind: "create", path: "/locks/a", ...it }])],
];

test.each(nested)("%s is refused where %s is taken", async (key, meant, call) => {
  const client = await new FakeFleet().client();
  const calling = async (): Promise<unknown> => await call(client, { [key]: 1 });
  await expect(calling()).rejects.toMatchObject(refusal(key, meant));
});

test("connect refuses a misspelt option, also among its limits", async () => {
  const fleet = new FakeFleet();
  const options: object = { consistancy: "strict" };
  await expect(fleet.client(options)).rejects.toMatchObject(refusal("consistancy", "consistency"));
  const limits: object = { attachTimeout: 1 };
  await expect(fleet.client({ limits })).rejects.toMatchObject(
    refusal("attachTimeout", "attachTimeoutMs"),
  );
});
