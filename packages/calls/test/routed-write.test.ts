import { Directory } from "@meridian/routing";
import { ErrorCode, errorCodeNumber, type MeridianErrorCode, Request } from "@meridian/wire";
import { expect, test } from "vitest";
import { NodeView } from "../src/router/node-view.ts";
import { CallRouter } from "../src/router/router.ts";

interface Refused {
  readonly code: MeridianErrorCode;
  readonly hint?: string;
  readonly retryAfterMs?: number;
}

const nodes = ["us", "eu", "apac"].map((it) => ({ node: it, cluster: it, address: it }));
const zones = [
  { prefix: "/trips", consistency: "regional", home: "eu" },
  { prefix: "/shared", consistency: "eventual" },
];

/** Routes a write from a node in us. The clusters give `refusals`, and then take the write. */
async function routed(path: string, refusals: Refused[], end?: "leaves" | "expires") {
  const place = { tier: "regional", cluster: "us", region: "us" };
  const view = new NodeView({ place, takesPart: true, tree: { cluster: "us" } } as never, () => []);
  const directory = new Directory({ nodes, zones }, "us", () => 0);
  Object.defineProperty(view, "directory", { value: directory });
  const left = new AbortController();
  const asked: string[] = [];
  let nowMs = 0;
  const happen = (): void => {
    if (end === "leaves") left.abort();
    if (end === "expires") nowMs = 5_000;
  };
  const reply = (cluster: string, refusal: Refused | undefined) => {
    const error = refusal && { ...refusal, code: errorCodeNumber(refusal.code) };
    return { response: { error }, servedBy: { cluster } };
  };
  const forwarder = {
    refused: (refusal: Refused) => reply("us", refusal),
    async ask(cluster: string) {
      const refusal = refusals[asked.push(cluster) - 1];
      // During a move, the call ends in the pause.
      if (refusal?.retryAfterMs === undefined) happen();
      return reply(cluster, refusal);
    },
  };
  const wait = async (): Promise<void> => {
    asked.push("a pause");
    happen();
  };
  const others = { view: { retry: () => ({ ceilingMs: 25, wait }) } };
  const links = { clock: { nowMs: () => nowMs }, others };
  const request = Request.decode(Request.encode({ set: { path, version: -1 } }));
  const operation = { request, principal: { region: "us" }, deadlineAtMs: 5_000 };
  const router = new CallRouter(view, forwarder as never, links as never);
  const { response } = await router.route(operation as never, { signal: left.signal } as never);
  return { asked, code: response.error?.code };
}

const cases: readonly [string, string, Refused, string[]][] = [
  ["a named owner", "/trips/a", { code: "MOVED", hint: "apac" }, ["eu", "apac"]],
  ["a move", "/trips/a", { code: "MOVED", retryAfterMs: 50 }, ["eu", "a pause", "eu"]],
  ["a lost region", "/shared/a", { code: "REGION_UNAVAILABLE" }, ["us", "eu"]],
];

test.each(cases)("after %s, a write goes on only while its caller waits", async (...given) => {
  const [, path, refusal, asked] = given;
  expect(await routed(path, [refusal])).toEqual({ asked, code: undefined });
  const ended = { asked: asked.slice(0, -1), code: ErrorCode.REGION_UNAVAILABLE };
  expect(await routed(path, [refusal], "leaves")).toEqual(ended);
  expect(await routed(path, [refusal], "expires")).toEqual(ended);
});

test("a write pauses when two clusters name each other", async () => {
  const refusals = ["apac", "eu"].map((hint) => ({ code: "MOVED", hint }) as const);
  expect((await routed("/trips/a", refusals)).asked).toEqual(["eu", "apac", "a pause", "eu"]);
});
