import { expect, test } from "vitest";
import { type HearingMember, TakenPositions } from "../src/taken-positions.ts";

test("a region is unreachable only after it has been seen without a connection for a while", () => {
  const taken = new TakenPositions();
  const look = (connected: boolean, nowMs: number) =>
    taken.look({} as HearingMember, [["b", { connected, report: undefined }]], nowMs)[0]?.index;
  look(true, 0);
  const later = [60, 61, 62, 63, 64].map((second) => look(false, second * 1_000));
  expect(later).toEqual([1, 1, 1, 1, 0]);
});
