import { setImmediate as turn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { InputAccount } from "../../src/index.ts";
import { ledgered } from "./ledgered.ts";

function node() {
  const admission = ledgered({ uploads: 8_000 });
  const connect = (address: string) =>
    new InputAccount(admission.flow({ address, identities: [] }));
  return { connect, held: () => admission.ledger.sizeOf("uploads") };
}
const message = () => ({ bytes: 0, refuse: vi.fn<(error: Error) => void>() });

test("a large message displaces the many small ones of a larger client", async () => {
  const { connect, held } = node();
  const [offender, neighbour, large] = [connect("a"), connect("b"), message()];
  const halves = Array.from({ length: 500 }, message);
  for (const half of halves) offender.set(half, 100);
  for (let bytes = 500; bytes <= 2_000; bytes += 500) neighbour.set(large, bytes);
  await turn();
  expect(large.refuse).not.toHaveBeenCalled();
  expect(offender.bytes).toBeLessThan(6_000);
  for (const half of halves) offender.set(half, 0);
  expect(held()).toBe(2_000);
});

test("a message that completes before its revocation arrives is not refused", async () => {
  const [account, large] = [node().connect("a"), message()];
  account.set(large, 9_000);
  account.set(large, 0);
  await turn();
  expect(large.refuse).not.toHaveBeenCalled();
});
