/** Zone templates, whose znodes have another home than their parent. */
import { expect, test } from "vitest";
import { homeIn } from "../simulator/zones/policy.ts";
import { a, b, staged } from "../simulator/zones/staged.ts";
import { expectKnownIssue } from "./known-issue.ts";

const strict = { consistency: "strict" } as const;

/** `/z` is strict, and the template below it has its home in a region. */
async function withTemplate(prefix: string) {
  const scene = await staged(strict);
  await scene.done(scene.client.zones.put(prefix, homeIn(b)));
  await scene.run(2_000);
  return scene;
}

test("a znode that was created with `parents` below an unmirrored zone has a parent", async () => {
  const { client, done, run } = await staged({ ...strict, home: "global", replicate: "none" });
  await done(client.zones.put("/z/{region}/logs", homeIn(b)));
  await done(client.create("/z/blue/logs", "1", { parents: true }));
  await run(3_000);
  expect((await done(client.get("/z/blue/logs", strict))).text).toBe("1");
  const { exists } = await done(client.exists("/z/blue", strict));
  expectKnownIssue("A znode under a template can lack its parent", exists, {
    right: true,
    wrong: false,
  });
});

test("a znode with a child in a template cannot be deleted", async () => {
  const { client, done, run } = await withTemplate("/z/{region}/logs");
  await done(client.create("/z/blue"));
  await done(client.create("/z/blue/logs", "1", { parents: true }));
  await run(3_000);
  const outcome = await done(client.delete("/z/blue")).then(
    () => "deleted",
    ({ code }: { code: string }) => code,
  );
  expectKnownIssue("A znode under a template can lack its parent", outcome, {
    right: "NOT_EMPTY",
    wrong: "deleted",
  });
});

test("a Stat counts a child that has another home", async () => {
  const { client, done, run } = await withTemplate("/z/{region}");
  const before = await done(client.get("/z", strict));
  await done(client.create("/z/blue"));
  await run(3_000);
  expect((await done(client.children("/z", strict))).names).toContain("blue");
  const after = await done(client.get("/z", strict));
  const growth = {
    numChildren: after.stat.numChildren - before.stat.numChildren,
    cversion: after.stat.cversion - before.stat.cversion,
  };
  expectKnownIssue("A Stat counts only its own cluster's children", growth, {
    right: { numChildren: 1, cversion: 1 },
    wrong: { numChildren: 0, cversion: 0 },
  });
});

test("the ACL of a znode in a region guards its children in a strict template", async () => {
  const { stage, client, done, run } = await staged(homeIn(a));
  await done(client.zones.put("/z/{region}", strict));
  const acl = [{ scheme: "world", id: "anyone", permissions: 1 }];
  const operation = { kind: "set-acl", path: "/z", version: -1, acl } as const;
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
  const home = await stage.group(a).led();
  home.replica.propose({ ...issued, operation });
  await run(3_000);
  expect(home.tree.accessOf("/z")).toEqual(acl);
  const outcome = await done(client.create("/z/blue")).then(
    () => "created",
    ({ code }: { code: string }) => code,
  );
  expectKnownIssue("A template's home can miss its parent's ACL", outcome, {
    right: "PERMISSION_DENIED",
    wrong: "created",
  });
});
