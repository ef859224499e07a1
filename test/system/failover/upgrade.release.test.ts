/** Voters and SDKs of two releases lose their leader. */
import { test } from "vitest";

import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { expectToPass } from "./scenario.ts";

const commit = "f158a394";

test.for([{ order: ["europe", "central", "east"] }, { order: ["east", "central"] }])(
  "a failover during the upgrade costs no write or lock: %j",
  async ({ order }, context) => {
    context.skip(!hasEarlierRelease(commit), `needs commit ${commit} in the repository's history`);
    await expectToPass(context, "upgrade", earlierRelease(commit), order);
  },
);
