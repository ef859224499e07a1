import { randomBytes } from "node:crypto";
import { GroupedPlatform } from "../../system/groups/grouped-platform.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { type Testimony, witness } from "./witness.ts";

/** Creates zones and moves every tenth, beside the data and the load of another zone. */
export async function addTenants(
  zones: number,
  megabytes: number,
  say: (line: string) => void,
): Promise<Testimony & { readonly bytesBetweenRegions: number; readonly bytesOfTables: number }> {
  await using scratch = new Scratch("tenants");
  await using platform = await GroupedPlatform.start(scratch, {
    groups: { global: ["us-east"] },
    regions: ["us-west", "eu-west"],
    zones: [{ prefix: "/other", consistency: "regional", home: "us-west" }],
    hasLatency: true,
  });
  const [operator, writer] = [await platform.client("us-west"), await platform.client("us-west")];
  for (let count = 0; count < 10 * megabytes; count += 1) {
    await writer.create(`/other/${count}`, randomBytes(100_000));
  }
  const testify = await witness("/other/busy", writer, [await platform.client("eu-west")]);
  const before = platform.network.inspect();
  for (let count = 1; count <= zones; count += 1) {
    await operator.zones.put(`/tenants/${count}`, { consistency: "regional", home: "us-west" });
    await operator.create(`/tenants/${count}/key`, "value");
    if (count % 100 === 0) say(`${count} zones`);
  }
  for (let count = 10; count <= zones; count += 10) {
    await operator.zones.move(`/tenants/${count}`, "eu-west");
    await operator.get(`/tenants/${count}/key`, { consistency: "strict" });
  }
  const report = { ...(await testify()), bytesBetweenRegions: 0, bytesOfTables: 0 };
  for (const [place, { from, to, bytes }] of platform.network.inspect().entries()) {
    const key = [from, to].includes("us-east") ? "bytesOfTables" : "bytesBetweenRegions";
    report[key] += bytes - (before[place]?.bytes ?? 0);
  }
  return report;
}
