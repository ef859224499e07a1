/** The rolling upgrade from the last release. */
import { expect, test } from "vitest";

import { expectUpgrade } from "../../compatibility/rolling-upgrade.ts";
import {
  writeEarlierContents,
  writeLaterContents,
} from "../../compatibility/version-7/contents.ts";
import { TokenPlatform } from "../../compatibility/version-7/token-platform.ts";
import { readings } from "../../compatibility/version-7/observations.ts";

test("stores, sessions, large values and old revisions outlast the upgrade", async (context) => {
  await expectUpgrade(context, {
    platformOf: (release, folder, port, limits) =>
      new TokenPlatform(release, folder, port, { limits }),
    prepare: (platform) => platform.writeSecrets(),
    async write(platform) {
      const sessions = await writeEarlierContents(platform);
      await writeLaterContents(platform);
      return sessions;
    },
    readings,
    // What the release offers stays available. The setting is put back for the readings.
    async beforeFinalizing(operator) {
      const changed = await operator.run("store set large --max-watches 5 -o json");
      expect(JSON.parse(changed)).toMatchObject({ watchesMax: 5 });
      await operator.run("store set large --max-watches 1000");
    },
  });
});
