import { expect, test } from "vitest";
import { ClientFrame, clientFramePortions } from "../src/index.ts";

const requests = (length: number) =>
  Array.from({ length }, (_, id) => ({ id, get: { path: "/some/path".repeat(4) } }));
const many = ClientFrame.encode({ requests: requests(257), goodbye: true });

test("the goodbye stays behind the last request", () => {
  const portions = clientFramePortions(many)?.map((bytes) => ClientFrame.decode(bytes));
  expect(portions?.map((frame) => [frame.requests.length, frame.goodbye])).toEqual([
    [256, false],
    [1, true],
  ]);
});

test.each([
  ["few requests", ClientFrame.encode({ requests: requests(256) })],
  ["fields out of order", Buffer.concat([ClientFrame.encode({ goodbye: true }), many])],
  ["its end missing", many.subarray(0, -3)],
])("a frame with %s is not cut", (_, bytes) => {
  expect(clientFramePortions(bytes)).toBeUndefined();
});
