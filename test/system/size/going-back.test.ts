import { expect, test } from "vitest";

import { keepsDeletedValue } from "./going-back.ts";

test("a value that is removed after going back to 0.4.0 leaves no file", async (context) => {
  expect(await keepsDeletedValue(context, "SIGTERM")).toBe(false);
});
