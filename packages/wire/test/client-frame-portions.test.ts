import { expect, test } from "vitest";
import { ClientFrame, clientFrameOutline, clientFramePortions, isOutline } from "../src/index.ts";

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

const multi = { operations: Array.from({ length: 40_000 }, () => ({})) };

test("a large request has a portion of its own", () => {
  const bytes = ClientFrame.encode({ requests: [{ id: 1 }, { id: 2, multi }, { id: 3 }] });
  const portions = clientFramePortions(bytes)?.map((it) => ClientFrame.decode(it).requests);
  expect(portions).toMatchObject([[{ id: 1 }], [{ id: 2 }], [{ id: 3 }]]);
});

test("the outline of a frame has the numbers of its request, and none of its parts", () => {
  const request = { id: 7, sequence: 3, deadlineMs: 900 };
  const bytes = ClientFrame.encode({ requests: [{ ...request, multi }], acknowledged: 2 });
  const frame = clientFrameOutline(bytes, 10);
  const outline = { ...request, multi: { operations: [] } };
  expect(frame).toMatchObject({ acknowledged: 2, requests: [outline] });
  expect(frame?.requests.map(isOutline)).toEqual([true]);
  expect(clientFrameOutline(many, 10)).toBeUndefined();
});
