import { expect, test } from "vitest";

import { GroupOperator } from "../src/index.ts";

/** An operator that cannot send, so only a refusal before the request has an error code. */
const options = {} as never;
const refusal = { code: "BAD_ARGUMENTS" };

test("a hold for an empty name does not release the present one", async () => {
  await expect(new GroupOperator(options).hold("")).rejects.toMatchObject(refusal);
});
