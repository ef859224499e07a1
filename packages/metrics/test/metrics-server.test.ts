import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { type Observed, serveMetrics } from "../src/index.ts";

const request = "GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n";
const family = { name: "up", help: "Up.", type: "gauge", samples: [{ value: 1 }] } as const;

async function served(
  observed: Omit<Observed, "readiness">,
): Promise<(sent: string) => Promise<string>> {
  const readiness = () => ({ isReady: true, problems: [] });
  const server = await serveMetrics({ host: "127.0.0.1", port: 0 }, { readiness, ...observed });
  onTestFinished(() => server.close());
  return (sent) => {
    const socket = connect(Number(server.address.split(":")[1]), "127.0.0.1");
    socket.write(sent);
    return text(socket);
  };
}

test.each([request, "GET /metrics HTTP/1.0\r\nconnection: keep-alive\r\n\r\n"])(
  "no page is built for pipelined requests, which get no answer",
  async (one) => {
    let builds = 0;
    let readers = 0;
    const admits = (): boolean => (readers += 1) > 0;
    const ask = await served({ families: () => ((builds += 1), [family]), admits });
    expect((await ask(one.repeat(100))).match(/^HTTP.*/gm)).toEqual(["HTTP/1.1 200 OK"]);
    expect({ builds, readers }).toEqual({ builds: 1, readers: 1 });
  },
);

test("scrapes that arrive during a build share the next page, and each is charged", async () => {
  const count = 20;
  const allArrived = Promise.withResolvers<void>();
  const charged: number[] = [];
  let arrived = 0;
  let builds = 0;
  const ask = await served({
    admits: () => ((arrived += 1) === count && allArrived.resolve(), true),
    families: () => ((builds += 1), allArrived.promise.then(() => [family])),
    charge: (_socket, bytes) => charged.push(bytes),
  });
  const pages = await Promise.all(Array.from({ length: count }, () => ask(request)));
  expect(pages.filter((page) => page.includes("up 1"))).toHaveLength(count);
  expect(builds).toBeLessThanOrEqual(2);
  expect(charged).toEqual(pages.map(() => "# HELP up Up.\n# TYPE up gauge\nup 1\n".length));
});

test("a failed build does not spoil the next", async () => {
  let builds = 0;
  const families = () => ((builds += 1) === 1 ? Promise.reject(new Error("no status")) : [family]);
  const ask = await served({ families });
  expect(await ask(request)).toContain("no status");
  expect(await ask(request)).toContain("up 1");
});
