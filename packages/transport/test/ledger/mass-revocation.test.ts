import { expect, test } from "vitest";
import { Pool, revokeLargest } from "../../src/ledger/pool.ts";

test("revoking half of 10,000 holdings takes the largest, with a few looks at each", () => {
  const account = new Pool().accountOf({ store: "/jobs", caller: "host" });
  const revoked: number[] = [];
  let looks = 0;
  account.size = 1;
  for (let at = 0; at < 10_000; at += 1) {
    const size = 1 + ((at * 7_919) % 10_000);
    const holding = {
      resource: "output",
      get size() {
        looks += 1;
        return size;
      },
      revoke: (): void => void (account.revocable.delete(holding), revoked.push(size)),
    } as const;
    account.revocable.add(holding);
  }
  for (let count = 0; count < 5_000; count += 1) revokeLargest(account.store, 0);
  expect(revoked).toEqual(Array.from({ length: 5_000 }, (_, at) => 10_000 - at));
  expect(looks).toBeLessThan(100_000);
});
