/** A withdrawal of access names the regions that may still grant it. */
import { join } from "node:path";

import { openChannel } from "@meridian/transport";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";

import { filesIn } from "../certificates/certificate-files.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { startEveryRole } from "./every-role.ts";

const web = "meridian://shop/any/client/web";

test("a withdrawal waits for all nodes, and names a silent region with exit code 8", async () => {
  await using scratch = new Scratch("withdrawals");
  await using platform = await startEveryRole(scratch, true);
  const environment = { MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json") };
  const run = (line: string) => meridian(line.split(" "), { environment });
  const must = (line: string) => meridianOk(line.split(" "), { environment });
  const files = Object.entries(filesIn(platform.certificates, "ann"));
  const flags = files.map(([flag, path]) => `--${flag} ${path}`).join(" ");
  await must(`context add ann --endpoints ${platform.addressOf("a-1")} --region a ${flags}`);
  await until(
    "a healthy platform",
    60_000,
    async () => (await run("status")).code === 0 || undefined,
  );
  await must("access grant meridian://shop/*/admin/* / --verbs all");
  await must("store create shop --protocol etcd --home a --allow web,batch,ci");
  await must(`access grant ${web} /regions/{region} --verbs read,list`);
  for (const name of ["one", "two"]) await must(`token issue ${name}`);
  const withdrawals = (round: number) => [
    `access revoke ${web} /regions/{region} --verbs ${["list", "read"][round]}`,
    `certs revoke --serial a${round}`,
    `token revoke ${["one", "two"][round]}`,
    `store set shop --allow ${["web,batch", "web"][round]}`,
    `zone put /patients ${["--home a --residency a", "--outside refused"][round]}`,
  ];
  for (const line of withdrawals(0)) await must(line);

  const edge = openChannel(platform.addressOf("b-edge"), { tls: platform.tlsOf("web") });
  const read = edge.execute(
    { get: { path: "/regions/b" }, consistency: Consistency.EVENTUAL },
    { deadlineMs: 10_000 },
  );
  expect((await read.finally(() => edge.close())).servedBy?.node).toBe("b-edge");

  platform.freeze("b");
  await until("the global tier goes on", 60_000, async () => {
    return (await run("set /global up")).code === 0 || undefined;
  });
  const rules = JSON.stringify(JSON.parse(await must("get /meridian/access")));
  const repeated = ["access grant meridian://shop/*/admin/* / --verbs all"];
  for (const line of [...repeated, `set /meridian/access ${rules}`, ...withdrawals(1)]) {
    const { code, stderr } = await run(line);
    expect([line, code, stderr]).toEqual([
      line,
      8,
      expect.stringMatching(/b:? may still .* b-edge/),
    ]);
    expect(stderr).not.toMatch(/\ba:? may still/);
  }
  const admin = openChannel(platform.addressOf("a-1"), { tls: platform.tlsOf("ann") });
  const put = admin.admin(
    "putZone",
    { zone: { prefix: "/patients", edge: "none" } },
    { deadlineMs: 30_000 },
  );
  expect(await put.finally(() => admin.close())).toMatchObject({ unconfirmed: [{ region: "b" }] });
});
