import { Consistency, Response, Welcome } from "@meridian/wire";
import { expect, test } from "vitest";
import { receiptOf, servedByOf } from "../../src/operations/receipt.ts";

test("a mirror's strict read has the owner's position, also after an unseen move", () => {
  const position = { cluster: "red", incarnation: 2, index: 7 };
  const answer = { index: 90, consistency: Consistency.STRICT, positions: [position] };
  const response = Response.decode(Response.encode(answer));
  const welcome = Welcome.decode(Welcome.encode({ cluster: "apac", incarnation: 1 }));
  expect(receiptOf(response, welcome, servedByOf(welcome), "global").position).toEqual(position);
});
