import { expect, test } from "vitest";

import { CallerAccounts } from "../src/callers/caller-accounts.ts";

test("a limit for an address applies to its callers that have no login", () => {
  const accounts = new CallerAccounts({ "ip:10.0.0.7": { streamsMax: 1 } }, () => 0);
  expect(accounts.of([], "10.0.0.7:51000")?.name).toBe("ip:10.0.0.7");
  expect(accounts.of([], "10.0.0.8:51000")).toBeUndefined();
});
