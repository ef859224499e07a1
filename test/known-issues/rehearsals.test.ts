/** A rehearsal that is backed up into the location of production. */
import { type Manifest, prunable } from "@meridian/backup";
import { expect, test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

function backup(id: string, incarnation: number, startedMs: number, untilMs: number): Manifest {
  const tables = { firstTableMs: 1, lastTableMs: 1 };
  const zones = [{ path: "/", home: "eu" }];
  return {
    format: 1,
    id,
    path: "/",
    region: "eu",
    startedMs,
    untilMs: startedMs,
    isWhole: true,
    segments: [],
    incarnations: { eu: incarnation },
    coveredMs: { eu: untilMs },
    layout: { zones, stores: [], switches: [], resyncs: [], nonRegions: [], ...tables },
  };
}

function deletedWith(productionUntilMs: number): readonly string[] {
  const all = [backup("production", 1, 100, productionUntilMs), backup("rehearsal", 2, 400, 600)];
  return prunable(all, { keep: 1, nowMs: 1_000 }).map(({ id }) => id);
}

test("a rehearsal's backup does not replace that of production, whose agent is down", () => {
  expect(deletedWith(900)).toEqual([]);
  expectKnownIssue("A rehearsal's backup can pass for production's", deletedWith(300), {
    right: [],
    wrong: ["production"],
  });
});
