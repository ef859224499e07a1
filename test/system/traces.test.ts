/** Follows traces from a client through real processes to a collector. */
import { join } from "node:path";
import { connect, type Tracer } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "./support/condition.ts";
import { RunningCommand } from "./support/running-command.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";
import { TraceCollector } from "./support/trace-collector.ts";

const traceId = "5".repeat(32);
const spanId = "6".repeat(16);
const ended: string[] = [];

const sampled = { traceId, spanId, traceFlags: 1 };
const unsampled = { traceId: "7".repeat(32), spanId, traceFlags: 0 };

/** Declines the first operation, and records every other as the same span. */
const tracer: Tracer = {
  startSpan: (name) => ({
    spanContext: () => (ended.length === 0 ? unsampled : sampled),
    setAttribute: () => undefined,
    setStatus: () => undefined,
    end: () => ended.push(name),
  }),
};

let scratch: Scratch;

beforeAll(() => {
  scratch = new Scratch("traces");
});

afterAll(async () => {
  await scratch[Symbol.asyncDispose]();
});

test("a trace goes from client to leader, and a lost collector does no harm", async () => {
  await using collector = new TraceCollector();
  const url = await collector.listen();
  const places = ["--data", join(scratch.path, "data"), "--base-port"];
  const ports = `${await claimPorts("platform")}`;
  const args = ["dev", "--profile", "small", "--headless", "--traces", url, ...places, ports];
  await using platform = new RunningCommand(args, {});
  const ready = await until("the platform is ready", 20_000, () => {
    const events = platform.lines.map((line) => JSON.parse(line) as Ready);
    return events.find(({ event }) => event === "ready");
  });
  const endpoints = ready.endpoints.regional["local"] ?? [];
  await using client = await connect({ endpoints, tracer });
  await client.create("/unsampled", "value");
  await client.create("/secret", "value");
  expect(ended).toEqual(["meridian create", "meridian create"]);
  const spans = await until("all spans have arrived", 10_000, () => {
    const ours = collector.spans.filter((span) => span.traceId === traceId);
    return ours.filter(({ name }) => name === "append").length === 3 ? ours : undefined;
  });
  const create = spans.find(({ name }) => name === "create");
  expect(create?.parentSpanId).toBe(spanId);
  const names = spans.filter((span) => span.parentSpanId === create?.spanId).map((one) => one.name);
  expect(names).toEqual(expect.arrayContaining(["append", "quorum", "apply"]));
  expect(collector.spans.filter((span) => span.traceId === unsampled.traceId)).toEqual([]);

  collector.refuse();
  for (let count = 0; count < 100; count += 1) await client.set("/secret", `${count}`);
  expect(Buffer.from((await client.get("/secret")).data).toString()).toBe("99");
  await client.close();
  platform.signal("SIGTERM");
  expect(await platform.ended).toBe(0);
});

test("the variables of OpenTelemetry alone make a node send traces", async () => {
  await using collector = new TraceCollector();
  const address = `127.0.0.1:${await claimPorts("servers")}`;
  const variables = {
    OTEL_EXPORTER_OTLP_ENDPOINT: await collector.listen(),
    OTEL_EXPORTER_OTLP_HEADERS: "x-api-key=key",
    OTEL_BSP_SCHEDULE_DELAY: "50",
    OTEL_SERVICE_NAME: "locks",
    OTEL_RESOURCE_ATTRIBUTES: "team=core",
    OTEL_TRACES_SAMPLER: "always_on",
  };
  await using _node = new RunningCommand(["server", "--listen", address], variables, scratch.path);
  await using client = await connect({ endpoints: [address] });
  await client.create("/traced", "value");
  const { resource } = await until("the span has arrived", 10_000, () => {
    return collector.spans.find(({ name }) => name === "create");
  });
  expect(resource).toMatchObject({ "service.name": "locks", team: "core" });
  expect(resource["service.version"]).toBeDefined();
  expect(collector.headers["x-api-key"]).toBe("key");
});

interface Ready {
  readonly event: string;
  readonly endpoints: { readonly regional: Readonly<Record<string, readonly string[]>> };
}
