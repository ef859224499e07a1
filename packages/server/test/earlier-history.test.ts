import { expect, test, vi } from "vitest";

import { parseNodeConfig } from "../src/config/node-config.ts";
import { EarlierHistory, type EarlierHistoryOptions } from "../src/node/earlier-history.ts";

const [east, north] = ["east", "north"].map((region, at) => {
  return { node: `${region}-1`, region, role: "regional-voter", address: `127.0.0.1:${7400 + at}` };
});
const config = parseNodeConfig(
  "east.yaml",
  JSON.stringify({
    node: "east-1",
    region: "east",
    role: "regional-voter",
    listen: "127.0.0.1:7400",
    data: "data",
    cluster: [east],
    regions: { east: [east], north: [north] },
  }),
);

/**
 * Whether a cluster at `appliedIndex` is considered to have lost its history when another region
 * has mirrored it up to `followedIndex`.
 */
async function isLost(appliedIndex: number, followedIndex: number): Promise<boolean> {
  const onLost = vi.fn<EarlierHistoryOptions["onLost"]>();
  const status = { mirrors: [{ origin: "east", index: followedIndex }] };
  const connect = (() => ({
    status: () => Promise.resolve(status),
  })) as unknown as EarlierHistoryOptions["connect"];
  const options = { config, connect, onLost, appliedIndex: () => appliedIndex };
  const history = new EarlierHistory(options);
  expect(history.isNone).toBe(false);
  await vi.waitFor(() => expect(history.isNone || onLost.mock.calls.length > 0).toBe(true));
  return onLost.mock.calls.length > 0;
}

test("a new cluster that others follow already has lost nothing", async () => {
  expect(await isLost(2, 0)).toBe(false);
  expect(await isLost(2, 2)).toBe(false);
  expect(await isLost(2, 3)).toBe(true);
});

test("a lost group is promised no copy: a region follows it without its zones", async () => {
  const status = () => Promise.resolve({ mirrors: [{ origin: "solo", index: 7 }] });
  const connect = (() => ({ status })) as unknown as EarlierHistoryOptions["connect"];
  const member = { ...config, role: "global-voter", memberOf: "solo" } as const;
  let isNone: boolean | undefined;
  const { message } = await new Promise<Error>((onLost) => {
    const history = new EarlierHistory({ config: member, connect, onLost, appliedIndex: () => 0 });
    isNone = history.isNone;
  });
  expect(isNone).toBe(false);
  expect(message).toMatch(/has followed the group .* only zones with `replicate`/);
});
