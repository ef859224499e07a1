import { relative } from "node:path";
import { expect, test } from "vitest";

import { dataOf } from "../../src/data/input.ts";

test.each(["@misspelt.json", "@./settings", "@~/settings", "@-", `@${import.meta.filename}`])(
  "%s is not stored as text",
  async (argument) => {
    await expect(dataOf(argument, "/config")).rejects.toThrow("give - as the data");
  },
);

test("a file that exists is not stored as text, whatever its name", async () => {
  await expect(dataOf(`@${relative(".", import.meta.filename)}`, "/config")).rejects.toThrow(
    "looks like a file",
  );
});

test.each(["@", "@ann", "@scope/package", "@daily", "ann@example.json"])(
  "%s is data",
  async (argument) => {
    expect(await dataOf(argument, "/config")).toBe(argument);
  },
);
