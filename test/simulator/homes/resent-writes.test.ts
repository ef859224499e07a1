/** A write is applied, its answer is lost, and its caller may no longer make it. */
import { expect, test } from "vitest";
import { a, b, staged } from "../zones/staged.ts";

type Staged = Awaited<ReturnType<typeof staged>>;

/** The outcome of a write that is sent again after a change. */
async function resentAfter(made: Staged, change: () => Promise<unknown>): Promise<string> {
  const { stage, client, at, done, run } = made;
  const cut = (isCut: boolean) =>
    stage.scene.link([stage.client(b).name], stage.group(a).names, { cut: isCut, delayMs: 50 });
  await done(at(b).create("/z/n", "old"));
  cut(false);
  const write = at(b).set("/z/n", "new", { deadlineMs: 20_000 });
  while ((await done(client.get("/z/n"))).text === "old") await run(1);
  cut(true);
  await change();
  await run(3_000);
  cut(false);
  return await done(
    write.then(
      ({ stat }) => `version ${stat.version}`,
      ({ code }) => code,
    ),
  );
}

function rulesWith(verbs: readonly string[], graceMs?: number): string {
  const all = ["read", "list", "write", "create", "delete", "watch", "lock", "admin"];
  const roles = {
    all: [
      { prefix: "/meridian", verbs: all },
      { prefix: "/z", verbs },
    ],
  };
  return JSON.stringify({
    version: 1,
    graceMs,
    roles,
    bindings: [{ role: "all", to: ["anyone"] }],
  });
}

test("it keeps its result when a residency has closed its zone", async () => {
  const made = await staged();
  const close = () =>
    made.done(made.client.zones.put("/z", { residency: [a], outside: "refused" }));
  expect(await resentAfter(made, close)).toBe("version 1");
});

test("it keeps its result when access rules have come to deny it", async () => {
  const made = await staged();
  const deny = () => made.done(made.client.create("/meridian/access", rulesWith(["read"])));
  expect(await resentAfter(made, deny)).toBe("version 1");
});

test("it is in doubt when its home's access rules have become outdated", async () => {
  const made = await staged();
  const rules = rulesWith(["read", "create", "write"], 10_000);
  await made.done(made.client.create("/meridian/access", rules));
  await made.run(1_000);
  made.link(a, "global", { cut: true });
  await made.run(8_000);
  expect(await resentAfter(made, async () => {})).toBe("UNKNOWN");
});
