/** The rolling upgrade from version 5, whose large values and old revisions are in memory. */
import { expect, test } from "vitest";

import { expectUpgrade } from "../rolling-upgrade.ts";
import { writeContents } from "./contents.ts";
import { readings } from "./observations.ts";
import { SmallPlatform } from "./small-platform.ts";

test("stores, sessions and local strict reads outlast the upgrade", async (context) => {
  await expectUpgrade(context, {
    commit: "f158a394",
    platformOf: (release, folder, port, limits) =>
      new SmallPlatform(release, folder, port, { hasRegion: true, limits }),
    write: writeContents,
    readings,
    async beforeFinalizing(operator) {
      await expect(operator.run("store set keys --quota 1GiB")).rejects.toThrow("finalize");
      const capped = "store create capped --protocol etcd --max-watches 5";
      await expect(operator.run(capped)).rejects.toThrow("finalize");
    },
  });
});
