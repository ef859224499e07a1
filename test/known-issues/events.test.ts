/** The causes that `meridian events` gives. */
import { mergeEvents, type SeenEvent } from "@meridian/admin";
import { test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

function reported(facts: Pick<SeenEvent, "key" | "kind" | "text" | "fromMs" | "toMs">): SeenEvent {
  return { level: "info", cause: "", region: "eu", evidence: "", sequence: 1, node: "b", ...facts };
}

test("an election is not blamed on a loss that came after it", () => {
  const election = reported({
    key: "election/eu/3/",
    kind: "election",
    text: "b in eu became the leader of eu after a, term 4",
    fromMs: 100_000,
    toMs: 100_200,
  });
  const loss = reported({
    key: "node/a/",
    kind: "node",
    text: "a is not responding to its leader",
    fromMs: 114_000,
    toMs: 0,
  });
  const [merged] = mergeEvents([election, loss]);
  expectKnownIssue("`events` can guess the wrong cause of an election", merged?.cause, {
    right: "",
    wrong: "a became unreachable",
  });
});
