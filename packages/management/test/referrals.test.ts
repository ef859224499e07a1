import { systemClock } from "@meridian/serving";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { referralFor } from "../src/referrals.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The referral of a witness, while some of the voters hang. */
async function referralWithout(...hung: string[]) {
  const nodes = ["near", "far"].map((node) => {
    return { node, address: `${node}:1`, addressFrom: {}, role: "global-voter", cluster: "global" };
  });
  const self = { node: "witness", region: "a", role: "witness", cluster: "global" };
  const channelTo = (address: string) => ({
    status: () => (hung.includes(address) ? new Promise(() => undefined) : Promise.resolve({})),
  });
  const context = { self, topology: () => nodes, clock: systemClock, channelTo };
  const referral = referralFor("stores", context as never);
  await vi.advanceTimersByTimeAsync(60_000);
  return await referral;
}

test("a referral names the nearest node that responds", async () => {
  expect(await referralWithout()).toMatchObject({ address: "near:1" });
  expect(await referralWithout("near:1")).toMatchObject({ address: "far:1" });
});

test("a referral says so if no node responds, and names the nearest", async () => {
  const referral = await referralWithout("near:1", "far:1");
  expect(referral?.address).toBe("near:1");
  expect(referral?.text).toContain("none of near, far responds");
});
