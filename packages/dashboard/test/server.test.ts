import { request } from "node:http";
import { connect } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { assetNames, type Change, type Dashboard, serveDashboard } from "../src/index.ts";
import type { Charted } from "../src/server/history.ts";
import { fakePlatform, optionsOf } from "./fake-platform.ts";
import { fleetOf } from "./fleet.ts";

let dashboard: Dashboard;
const done: string[] = [];
beforeEach(async () => {
  done.length = 0;
  dashboard = await serveDashboard(optionsOf(fakePlatform(fleetOf(), done)));
});
afterEach(() => dashboard.close());

test("the page and all that it loads are below 100 kB", async () => {
  // Only the server reads the atlas. The page loads the map that is drawn from it.
  const loaded = assetNames.filter((name) => name !== "land.json");
  const files = ["", "api/map", ...loaded.map((name) => `assets/${name}`)];
  let bytes = 0;
  for (const file of files) {
    const length = await new Promise<number>((resolve, reject) => {
      request(dashboard.url + file, (response) => {
        let sum = 0;
        response.on("data", (part: Buffer) => (sum += part.byteLength));
        response.on("end", () => resolve(response.statusCode === 200 ? sum : Infinity));
      })
        .on("error", reject)
        .end();
    });
    bytes += length;
  }
  expect(bytes).toBeLessThan(100_000);
});

test("a dashboard that always records has a history before any page opens", async () => {
  const linesOf = async (query: string): Promise<unknown> => {
    const response = await fetch(`${dashboard.url}api/history?${query}`);
    return response.ok ? ((await response.json()) as Charted).lines : response.status;
  };
  expect(await linesOf("")).toEqual([]);
  await dashboard.close();
  dashboard = await serveDashboard({ ...optionsOf(fakePlatform(fleetOf())), recordsAlways: true });
  expect(await linesOf("node=apac-1")).toMatchObject([{ name: "apac-1", diskFreeBytes: [5e9] }]);
  for (const span of ["x", "0", "3600001"]) expect(await linesOf(`spanMs=${span}`)).toBe(400);
});

async function kill(headers: Record<string, string>, name = "kill"): Promise<number> {
  const options = { method: "POST", headers, body: JSON.stringify({ name, target: "apac" }) };
  return (await fetch(`${dashboard.url}api/actions`, options)).status;
}

test("an action needs a known name, and comes from the page itself or from a script", async () => {
  const { origin } = new URL(dashboard.url);
  for (const foreign of [
    { origin: "http://other.example" },
    { origin: "http://127.0.0.1:1" },
    { origin: "null" },
    { "sec-fetch-site": "cross-site" },
    { "sec-fetch-site": "same-site" },
  ]) {
    expect(await kill(foreign)).toBe(403);
    expect((await fetch(`${dashboard.url}v1/a/Status`, { headers: foreign })).status).toBe(403);
  }
  expect(await kill({ origin }, "erase")).toBe(400);
  expect(done).toEqual([]);
  expect([await kill({ origin }), await kill({})]).toEqual([200, 200]);
  expect(done).toEqual(["apac", "apac"]);
});

test.each(["GET", "HEAD", "PUT", "DELETE"])("%s changes nothing", async (method) => {
  for (const path of ["v1/a/PutZone", "v1/a/%50utZone", "api/actions"]) {
    const { status, headers } = await fetch(dashboard.url + path, { method });
    expect([status, headers.get("allow")]).toEqual([405, "POST"]);
  }
});

test("a read-only dashboard offers and makes no change, and starts no checks", async () => {
  await dashboard.close();
  const startChecks = vi.fn<() => Promise<never>>();
  const onChange = vi.fn<(change: Change) => void>();
  const options = optionsOf({ ...fakePlatform(fleetOf(), done), startChecks });
  dashboard = await serveDashboard({ ...options, isReadOnly: true, onChange });
  await (await fetch(`${dashboard.url}api/stream`)).body?.cancel();
  expect(await (await fetch(`${dashboard.url}api/view`)).json()).toMatchObject({ actions: [] });
  const offers = await fetch(`${dashboard.url}api/offers?on=region&target=apac`);
  expect(await offers.json()).toEqual({ actions: [] });
  const post = { method: "POST", headers: { "content-type": "application/json" } };
  expect((await fetch(`${dashboard.url}v1/a/Events`, post)).status).toBe(200);
  expect((await fetch(`${dashboard.url}v1/a/PutZone`, post)).status).toBe(403);
  expect(await kill({})).toBe(403);
  expect([done, startChecks.mock.calls]).toEqual([[], []]);
  expect(onChange.mock.calls.map(([{ action, error }]) => [action, error])).toEqual([
    ["PutZone", "the dashboard is read-only"],
    ["kill", "the dashboard is read-only"],
  ]);
});

test("names of other hosts are refused, and files beside the page", async () => {
  const status = (path: string, host: string) =>
    new Promise((resolve, reject) => {
      request(dashboard.url + path, { headers: { host } }, (response) => {
        response.resume();
        resolve(response.statusCode);
      })
        .on("error", reject)
        .end();
    });
  expect(await status("api/view", "evil.example")).toBe(403);
  // A host name made of hexadecimal digits is not an IP address.
  expect(await status("api/view", "cafe")).toBe(403);
  expect(await status("api/view", "[::1]:1234")).toBe(200);
  expect(await status("api/view", "localhost:1234")).toBe(200);
  expect(await status("assets/../package.json", "localhost")).toBe(404);
});

test("the admin API answers as JSON, to JSON only", async () => {
  const post = async (type: string, body: string) => {
    const options = { method: "POST", headers: { "content-type": type }, body };
    const response = await fetch(`${dashboard.url}v1/us-west-1/Events`, options);
    return { status: response.status, answer: (await response.json()) as object };
  };
  const called = { node: "us-west-1", method: "Events", request: { limit: 3 } };
  expect(await post("application/json", '{"limit":3}')).toEqual({
    status: 200,
    answer: { called },
  });
  // A form on another site can send this content type.
  expect((await post("text/plain", "{}")).status).toBe(415);
  expect((await post("application/json", "[1]")).status).toBe(400);
  expect((await post("application/json", " ".repeat(70_000))).status).toBe(413);
  expect((await fetch(`${dashboard.url}v1/%/Status`)).status).toBe(400);
  const read = await fetch(`${dashboard.url}v1/us-west-1/Status`);
  expect(await read.json()).toEqual({
    called: { node: "us-west-1", method: "Status", request: {} },
  });
});

test("a body of unknown length is read, up to the same limit", async () => {
  const post = (text: string) => {
    const body = new Blob([text]).stream();
    const headers = { "content-type": "application/json" };
    const options = { method: "POST", headers, body, duplex: "half" };
    return fetch(`${dashboard.url}v1/us-west-1/Events`, options);
  };
  const answer: unknown = await (await post('{"limit":3}')).json();
  expect(answer).toMatchObject({ called: { request: { limit: 3 } } });
  expect((await post(" ".repeat(70_000))).status).toBe(413);
});

test.each(["", "api/stream", "api/none", "none"])(
  "/%s has the protective headers",
  async (path) => {
    const { headers, body } = await fetch(dashboard.url + path);
    await body?.cancel();
    expect(headers.get("content-security-policy")).toContain("frame-ancestors 'none'");
    expect(headers.get("x-content-type-options")).toBe("nosniff");
  },
);

test("an idle connection has no timeout", async () => {
  const { headers } = await fetch(dashboard.url);
  expect([headers.get("connection"), headers.get("keep-alive")]).toEqual(["keep-alive", null]);
});

test("one pipelined request waits for its turn, and further ones are refused", async () => {
  const { port, host } = new URL(dashboard.url);
  const get = (more = ""): string => `GET /api/offers HTTP/1.1\r\nhost: ${host}\r\n${more}\r\n`;
  const socket = connect(Number(port), "127.0.0.1");
  socket.write(get().repeat(3) + get("connection: close\r\n"));
  const statuses = (await textOf(socket)).match(/(?<=HTTP\/1.1 )\d+/g);
  expect(statuses).toEqual(["200", "200", "429", "429"]);
});
