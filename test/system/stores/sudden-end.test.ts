/** Watches of the JSON gateway, which Patroni uses, when a store's old home ends at once. */
import { expect, test } from "vitest";

import { base64, Gateway } from "./gateway.ts";
import { LineProgram } from "./line-program.ts";
import { StorePlatform, threeHomes } from "./store-platform.ts";

test("a quiet watch goes on although the old home dies as the move ends", async () => {
  await using platform = await StorePlatform.start(threeHomes);
  const door = new Gateway((await platform.create("sudden", "etcd", "--home", "eu"))("us-1"));
  const create_request = { key: base64("/quiet"), start_revision: await door.put("/quiet", "old") };
  const args = ["-sN", `${door.address}/v3/watch`, "-d", JSON.stringify({ create_request })];
  using watch = new LineProgram("curl", args);
  await watch.printed(base64("old"));
  await door.put("/other", "");
  await platform.must("store", "move", "sudden", "--to", "america");
  await platform.stop("eu");
  await door.put("/quiet", "new");
  await watch.printed(base64("new"));

  using late = new LineProgram("curl", args);
  expect(await late.ended).toBe(0);
  expect(late.output).toContain("compact_revision");
}, 180_000);
