import { expect, test } from "vitest";

import { GroupOperator, StoreOperator } from "../src/index.ts";

/** An operator that cannot send, so only a refusal before the request has an error code. */
const options = {} as never;
const refusal = { code: "BAD_ARGUMENTS" };

test("an empty name selects no store", async () => {
  await expect(new StoreOperator(options).list("")).rejects.toMatchObject(refusal);
  await expect(new StoreOperator(options).remove("", true)).rejects.toMatchObject(refusal);
});

test("a hold for an empty name does not release the present one", async () => {
  await expect(new GroupOperator(options).hold("")).rejects.toMatchObject(refusal);
});
