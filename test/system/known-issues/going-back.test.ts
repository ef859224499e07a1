/** What stays on a node's disk if it goes back to release 0.4.0 after a crash. */
import { test } from "vitest";

import { expectKnownIssue } from "../../known-issues/known-issue.ts";
import { keepsDeletedValue } from "../size/going-back.ts";

test("a value that is removed after a crash and going back leaves no file", async (context) => {
  const isKept = await keepsDeletedValue(context, "SIGKILL");
  expectKnownIssue("Restricted values stay on disk after going back", isKept, {
    right: false,
    wrong: true,
  });
});
