/** A causal token in a region that has missed the move of a zone. */
import { expect, test } from "vitest";
import { a, b, c, staged } from "../simulator/zones/staged.ts";
import { expectKnownIssue } from "./known-issue.ts";

/** What a cut-off region reads with the causal token of a later write in `home`. */
async function readAfterWriteAt(home: string): Promise<string> {
  const { stage, at, run, done } = await staged();
  await done(at(a).create("/z/order", "open", { parents: true }));
  await run(1_000);
  stage.cut(c, true);
  if (home !== a) await done(at(a).zones.move("/z", home));
  const { client: writer } = await stage.connect(home, "writer");
  await done(writer.set("/z/order", "paid"));
  const reading = at(c).get("/z/order", { consistency: "regional", after: writer.token });
  return await done(
    reading.then(
      ({ text }) => text,
      (error: { code: string }) => error.code,
    ),
  );
}

test("a read with a causal token shows the write, or is refused", async () => {
  expect(await readAfterWriteAt(a)).toBe("STALE");
  expectKnownIssue(
    "A region that has missed a move ignores a causal token",
    await readAfterWriteAt(b),
    {
      right: "STALE",
      wrong: "open",
    },
  );
});
