import { expect, test } from "vitest";
import { moveLost } from "../src/platform/lost-home.ts";
import type { PlatformContext } from "../src/platform/platform-context.ts";

/** Plans the takeover of a zone of `a`, given how far each other region has copied it. */
async function heirOf(copies: Record<string, { index: number; isTorn: boolean }>, to = "") {
  const copyIfAny = async (region: string) => {
    const { index, isTorn } = copies[region] ?? {};
    const positions = [{ cluster: "a", incarnation: 1, index }];
    return index === undefined ? undefined : { isTorn, positions };
  };
  const context = {
    member: { tree: { regions: ["a", ...Object.keys(copies)] } },
    tables: { zones: [{ prefix: "/orders", consistency: "regional", home: "a" }] },
    asking: () => ({ copyIfAny }),
  } as unknown as PlatformContext;
  const move = { prefix: "/orders", to, id: "1", dryRun: true, lost: true };
  return await moveLost(context, move as never, {} as never);
}

test("a takeover chooses a torn copy only if the caller names it", async () => {
  const torn = { index: 7, isTorn: true };
  expect(await heirOf({ b: torn, c: { index: 7, isTorn: false } })).toMatchObject({
    to: "c",
    isTorn: false,
  });
  await expect(heirOf({ b: torn })).rejects.toThrow("half of a multi: wait for a, or accept");
  expect(await heirOf({ b: torn }, "b")).toMatchObject({ to: "b", isTorn: true });
});
