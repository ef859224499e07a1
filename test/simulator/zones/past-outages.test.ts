/** Some zone changes end a node's streams. A past outage must not turn that into an error. */
import { expect, test } from "vitest";
import { homeIn } from "./policy.ts";
import { a, b, staged } from "./staged.ts";

test.each([5_000, 20_000])("a stream that ends %i ms after an outage fails no read", async (ms) => {
  const { stage, client, done, run, at } = await staged(homeIn(a), { regionalVoters: 3 });
  await done(client.create("/z/n", "kept"));
  const read = () => done(at(b).get("/z/n", { consistency: "strict" }));
  await read();
  const home = stage.group(a);
  for (const place of home.names.keys()) await stage.toggle(a, place);
  await run(6_000);
  // The first member that returns accepts the stream without a session, and names no leader.
  await stage.toggle(a, 0);
  await run(3_000);
  await stage.mend();
  await run(ms);
  for (const member of home.members) member.sessions.onRestored();
  await run(10);
  expect((await read()).text).toBe("kept");
});
