import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import type { HomesContext } from "../../src/recipes/homes/homes-context.ts";
import { whereabouts } from "../../src/recipes/homes/home-entry.ts";
import { checkMovable } from "../../src/recipes/homes/home-transfer.ts";

const from = whereabouts("/users", "ada", { home: "eu-west", key: "a" });
const to = whereabouts("/users", "ada", { home: "apac", key: "b" });

function answering(count: object, code: "NO_NODE" | "UNSUPPORTED" = "NO_NODE"): HomesContext {
  const client = { multi: () => Promise.reject(new MeridianError(code, "refused")) };
  const router = { policyOf: () => ({}) };
  return { router, client, countBound: () => Promise.resolve(count) } as unknown as HomesContext;
}

test("no move begins at a server that cannot count what it would lose, but one ends", async () => {
  const older = answering({ count: 3, bound: 0, hasBound: false });
  await expect(checkMovable(older, from, to, {})).rejects.toMatchObject({ code: "UNSUPPORTED" });
  await expect(checkMovable(older, from, to, {}, true)).resolves.toBeUndefined();
  const current = answering({ count: 3, bound: 0, hasBound: true });
  await expect(checkMovable(current, from, to, {})).resolves.toBeUndefined();
});

test("no move begins while sequence numbers would repeat at the new home", async () => {
  const upgrading = answering({ count: 3, bound: 0, hasBound: true }, "UNSUPPORTED");
  const refusal = { code: "UNSUPPORTED" };
  await expect(checkMovable(upgrading, from, to, {})).rejects.toMatchObject(refusal);
  await expect(checkMovable(upgrading, from, to, {}, true)).resolves.toBeUndefined();
});
