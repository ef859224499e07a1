import { expect, test } from "vitest";
import { refuseEmptyNames } from "../src/index.ts";

test("the bytes of a value are not searched for names", () => {
  const data = Object.assign(new Uint8Array(1), { names: [""] });
  expect(() => refuseEmptyNames({ part: { data } })).not.toThrow();
  expect(() => refuseEmptyNames({ part: { names: [""] } })).toThrow("part.names[0] is empty");
});
