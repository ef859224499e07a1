import { sleep } from "@meridian/serving";
import { NodeClock, VirtualClock } from "@meridian/serving/harness";
import { type IRequest, MeridianError } from "@meridian/wire";
import { parseZones } from "@meridian/zones";
import { expect, test } from "vitest";
import { ZoneCheck, type ZoneCheckOptions } from "../src/handover/zone-check.ts";

function tableOf(home: string): string {
  const zones = [
    { prefix: "/", consistency: "strict" },
    { prefix: "/app", consistency: "regional", home: "a" },
    { prefix: "/app/part", consistency: "regional", home },
  ];
  return JSON.stringify(home === "a" ? zones.slice(0, 2) : zones);
}

test.each([
  { refusesMs: 500, takesMs: 0, reasons: [] },
  { refusesMs: 0, takesMs: 4_000, reasons: [] },
  { refusesMs: Infinity, takesMs: 0, reasons: [expect.stringMatching(/^a does not respond/)] },
])("a region refuses to check its data for $refusesMs ms, and takes $takesMs ms", async (it) => {
  const time = new VirtualClock();
  const clock = new NodeClock(time, 0);
  const readyAtMs = clock.nowMs() + it.refusesMs;
  const execute = async (_: string, { fitZones }: IRequest, deadlineMs = 5_000) => {
    if (fitZones === undefined) return {};
    if (clock.nowMs() < readyAtMs) throw new MeridianError("REGION_UNAVAILABLE", "starting");
    await sleep(clock, Math.min(it.takesMs, deadlineMs));
    if (it.takesMs > deadlineMs) throw new MeridianError("DEADLINE", "too slow");
    return {};
  };
  const tree = {
    cluster: "global",
    regions: ["a", "b"],
    holding: { zones: parseZones(tableOf("a")) },
    stores: { records: [] },
    stat: () => undefined,
    isGroup: () => false,
  };
  const member = { place: { cluster: "global" }, incarnation: 1, tree };
  const options = { member, clock, topology: () => [], others: { execute } };
  const check = new ZoneCheck(options as unknown as ZoneCheckOptions);
  const { misfits } = await time.settled(check.judge(Buffer.from(tableOf("b")), false));
  expect(misfits.map(({ reason }) => reason)).toEqual(it.reasons);
});
