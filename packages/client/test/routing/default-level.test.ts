import type { ReadConsistency } from "@meridian/routing";
import { expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import type { ReadOptions } from "../../src/options.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

const [strictPath, abroad, shared] = ["/global/a", "/regions/eu-west/a", "/shared/a"];

function seeded(): FakeFleet {
  const fleet = new FakeFleet();
  fleet.cluster("global").seed(strictPath);
  fleet.cluster("eu-west").seed(abroad);
  for (const region of ["us-west", "eu-west", "apac"]) fleet.cluster(region).seed(shared);
  return fleet;
}

/** Returns the levels that `get`, `exists` and `children` deliver, or their errors, each once. */
async function delivered(
  fleet: FakeFleet,
  client: Meridian,
  path: string,
  options?: ReadOptions,
): Promise<string> {
  const reads = (["get", "exists", "children"] as const).map(async (method) => {
    try {
      return (await client[method](path, options)).receipt.consistency;
    } catch (error) {
      return (error as { code: string }).code;
    }
  });
  return [...new Set(await fleet.runtime.until(Promise.all(reads)))].join();
}

test.each([
  [undefined, ["strict", "regional", "eventual"]],
  ["strict", ["strict", "strict", "UNSUPPORTED"]],
  ["regional", ["regional", "regional", "regional"]],
  ["eventual", ["eventual", "eventual", "eventual"]],
  ["quorum", ["quorum", "quorum", "quorum"]],
] as const)("with the default %s, the three kinds of zones give %j", async (consistency, all) => {
  const fleet = seeded();
  const client = await fleet.client({ consistency });
  const found: string[] = [];
  for (const path of [strictPath, abroad, shared]) found.push(await delivered(fleet, client, path));
  expect(found).toEqual(all);
});

test("the level of a call wins over the default, whether it is weaker or stronger", async () => {
  const fleet = seeded();
  const strong = await fleet.client({ consistency: "strict" });
  const weak = await fleet.client({ consistency: "eventual" });
  expect(await delivered(fleet, strong, shared, { consistency: "eventual" })).toBe("eventual");
  expect(await delivered(fleet, weak, abroad, { consistency: "strict" })).toBe("strict");
  expect(await delivered(fleet, strong, abroad, { consistency: undefined })).toBe("strict");
});

test("while a home is away, a strict default fails where no default reads the mirror", async () => {
  const fleet = seeded();
  const [plain, strong] = [await fleet.client(), await fleet.client({ consistency: "strict" })];
  for (const server of fleet.select(({ place }) => place.cluster === "eu-west")) server.kill();
  expect(await delivered(fleet, plain, abroad)).toBe("regional");
  expect(await delivered(fleet, strong, abroad)).toBe("REGION_UNAVAILABLE");
});

test("a near cache answers by the default level", async () => {
  const fleet = seeded();
  const tierOf = async (consistency: ReadConsistency, path: string): Promise<string> => {
    const client = await fleet.client({ consistency });
    await fleet.runtime.until(client.nearCache(path));
    return (await fleet.runtime.until(client.get(path))).receipt.servedBy.tier;
  };
  expect(await tierOf("eventual", strictPath)).toBe("cache");
  expect(await tierOf("regional", shared)).toBe("regional");
});

test("a sibling inherits the default, or has its own", async () => {
  const fleet = seeded();
  const client = await fleet.client({ consistency: "strict" });
  expect(await delivered(fleet, client.sibling(), abroad)).toBe("strict");
  const weak = client.sibling({ consistency: "eventual" });
  expect(await delivered(fleet, weak, abroad)).toBe("eventual");
  expect(await delivered(fleet, client, abroad)).toBe("strict");
});

test.each(["linearizable", "", null, 1])("the default %j is refused at once", async (level) => {
  const fleet = seeded();
  const consistency = level as ReadConsistency;
  const openChannel = (): never => expect.unreachable("no node is asked");
  expect(await codeOf(fleet.client({ consistency, openChannel }))).toBe("BAD_ARGUMENTS");
  const client = await fleet.client();
  expect(() => client.sibling({ consistency })).toThrow("strict, regional, eventual, quorum");
});
