import { MeridianError } from "@meridian/client";
import { Directory } from "@meridian/client/rules";
import { type Encodable, type IQuotaUsage, QuotasResponse } from "@meridian/wire";
import { expect, test } from "vitest";
import { putQuota, quotas, quotaUsages, removeQuota, uncoveredZones } from "../src/index.ts";
import { TableClient } from "./table-client.ts";

test("quotas are put, replaced in their place, and removed", async () => {
  const client = new TableClient();
  expect(await quotas(client)).toEqual([]);
  expect(await removeQuota(client, "/a")).toEqual([]);
  expect(client.writes).toBe(0);
  await putQuota(client, { path: "/a", nodesMax: 1 });
  await putQuota(client, { path: "/b", bytesMax: 2 });
  expect(await putQuota(client, { path: "/a", nodesMax: 3 })).toEqual([
    { path: "/a", nodesMax: 3 },
    { path: "/b", bytesMax: 2 },
  ]);
  expect(await removeQuota(client, "/a")).toEqual([{ path: "/b", bytesMax: 2 }]);
  expect(await quotas(client)).toEqual([{ path: "/b", bytesMax: 2 }]);
});

test("a table that another writer changes meanwhile keeps that change", async () => {
  const client = new TableClient();
  client.meanwhile = () => {
    client.meanwhile = () => undefined;
    client.text = JSON.stringify([{ path: "/theirs", nodesMax: 1 }]);
  };
  await putQuota(client, { path: "/ours", nodesMax: 2 });
  client.meanwhile = () => {
    client.meanwhile = () => undefined;
    client.version += 1;
    client.text = JSON.stringify([...JSON.parse(client.text ?? ""), { path: "/x", nodesMax: 9 }]);
  };
  await removeQuota(client, "/theirs");
  expect((await quotas(client)).map(({ path }) => path)).toEqual(["/ours", "/x"]);
});

test("a table that is written without end is given up with a typed error", async () => {
  const client = new TableClient();
  client.text = "[]";
  client.meanwhile = () => (client.version += 1);
  const put = putQuota(client, { path: "/a", nodesMax: 1 });
  await expect(put).rejects.toMatchObject({ code: "OVERLOADED" });
});

test("the usage comes from the owner of a path, or else from any node that answers", async () => {
  const topology = {
    nodes: [
      ["g1", "global", "global-voter", "us"],
      ["g2", "global", "global-voter", "eu"],
      ["w1", "global", "witness", "ap"],
      ["eu1", "eu", "regional-voter", "eu"],
      ["us1", "us", "regional-voter", "us"],
      ["e1", "eu", "edge", "eu"],
    ].map(([node = "", cluster = "", role = "", region = ""]) => {
      return { node, cluster, role, region, address: node };
    }),
  };
  const usage = (path: string, owner: string, nodes: number): Encodable<IQuotaUsage> => {
    return { path, owner, nodes, nodesMax: 5 };
  };
  const table = (first: number): Encodable<IQuotaUsage>[] => [
    usage("/global/a", "global", first),
    usage("/regions/eu/b", "eu", first),
    usage("/regions/us/c", "us", first),
    usage("/shared/d", "", first),
  ];
  const said = new Map([
    ["g2", { cluster: "global", quotas: table(10) }],
    ["eu1", { cluster: "eu", quotas: table(20) }],
  ]);
  const [opened, closed]: [string[], string[]] = [[], []];
  const openChannel = (address: string) => {
    opened.push(address);
    return {
      quotas: () => {
        const answer = said.get(address);
        if (answer === undefined) return Promise.reject(new MeridianError("DEADLINE", "silent"));
        return Promise.resolve(QuotasResponse.decode(QuotasResponse.encode(answer)));
      },
      close: () => closed.push(address),
    };
  };
  const found = await quotaUsages(topology, { openChannel, region: "eu" });
  expect(found.unreachable).toEqual(["us"]);
  expect(found.quotas.map(({ path, nodes, toldBy }) => [path, nodes, toldBy])).toEqual([
    ["/global/a", 10, "global"],
    ["/regions/eu/b", 20, "eu"],
    ["/regions/us/c", 10, "global"],
    ["/shared/d", 20, "eu"],
  ]);
  expect(found.quotas[0]).toMatchObject({ nodesMax: 5, bytesMax: undefined, isCounting: false });
  expect(opened.toSorted()).toEqual(["eu1", "g1", "g2", "us1"]);
  expect(closed.toSorted()).toEqual(opened.toSorted());
});

test("no member that hangs delays the usage, and no region without the data gives it", async () => {
  const nodes = ["eu1", "eu2", "us1"].map((node) => {
    return { node, address: node, cluster: node.slice(0, 2), region: node.slice(0, 2) };
  });
  const said = new Map([
    ["eu2", { cluster: "eu", quotas: [{ path: "/a", nodes: 1, lacksData: true }] }],
    ["us1", { cluster: "us", quotas: [{ path: "/a", nodes: 2 }] }],
  ]);
  const openChannel = (address: string) => ({
    async quotas() {
      const answer = said.get(address) ?? (await new Promise<never>(() => undefined));
      return QuotasResponse.decode(QuotasResponse.encode(answer));
    },
    close: () => undefined,
  });
  expect(await quotaUsages({ nodes }, { openChannel, region: "eu" })).toMatchObject({
    quotas: [{ nodes: 2, toldBy: "us" }],
    unreachable: [],
  });
});

test("the usage is unknown if only a region without the data responds", async () => {
  const nodes = ["eu1", "us1"].map((node) => {
    return { node, address: node, cluster: node.slice(0, 2), region: node.slice(0, 2) };
  });
  const answer = {
    cluster: "eu",
    quotas: [{ path: "/a", nodes: 1, owner: "us", lacksData: true }],
  };
  const openChannel = (address: string) => ({
    quotas: () =>
      address === "eu1"
        ? Promise.resolve(QuotasResponse.decode(QuotasResponse.encode(answer)))
        : Promise.reject(new Error("down")),
    close: () => undefined,
  });
  expect(await quotaUsages({ nodes }, { openChannel, region: "eu" })).toMatchObject({
    quotas: [{ nodes: 0, lacksData: true }],
    unreachable: ["us"],
  });
});

test("a zone with another home is uncovered until it has a quota of its own", () => {
  const zones = [
    { prefix: "/", consistency: "strict" },
    { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
  ];
  const directory = new Directory({ zones, regions: ["eu", "us"] }, "", () => 0);
  const above = { path: "/regions", nodesMax: 9 };
  const beside = (...others: object[]) => uncoveredZones("/regions", directory, [above, ...others]);
  expect(beside()).toEqual(["/regions/eu", "/regions/us"]);
  expect(beside({ path: "/regions/eu/jobs", nodesMax: 1 })).toHaveLength(2);
  expect(beside({ path: "/regions/eu", nodesMax: 1 })).toEqual(["/regions/us"]);
  expect(beside({ path: "/regions/{region}", nodesMax: 1, template: true })).toEqual([]);
});
