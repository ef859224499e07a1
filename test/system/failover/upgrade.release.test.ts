/** Voters and SDKs of two releases lose their leader. */
import { test } from "vitest";

import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { expectToPass } from "./scenario.ts";

test.for([{ order: ["europe", "central", "east"] }, { order: ["east", "central"] }])(
  "a failover during the upgrade costs no write or lock: %j",
  async ({ order }, context) => {
    context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
    await expectToPass(context, "upgrade", earlierRelease(), order);
  },
);
