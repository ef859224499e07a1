import { detourAddress, type IServerFrame, MeridianError } from "@meridian/wire";
import { describe, expect, onTestFinished, test } from "vitest";
import { fromDetour, saysNeverSent } from "../../src/calls/unsent-calls.ts";
import { errorOfStatus, statusOf } from "../../src/grpc/status.ts";
import { type Channel, type Services } from "../../src/index.ts";
import { echo, grpcNetwork, networks, Recorder, rejection, type TestNetwork } from "../networks.ts";

const write = { set: { path: "/a" } };
const read = { get: { path: "/a" } };
const unsent = { code: "REGION_UNAVAILABLE", isUnsent: true };

function channelTo(network: TestNetwork, address: string): Channel {
  const channel = network.channel(address);
  onTestFinished(() => channel.close());
  return channel;
}

async function serve(network: TestNetwork, services: Services): Promise<string> {
  const server = await network.serve(services);
  onTestFinished(() => server.close());
  return server.address;
}

/** An address at which a server of this test has stopped listening. */
async function closedPort(network: TestNetwork): Promise<string> {
  const server = await network.serve({ coordination: echo });
  await server.close();
  return server.address;
}

/** A server that never answers. `arrived` resolves when its handler has a request. */
async function silentServer(network: TestNetwork) {
  let onArrival = (): void => undefined;
  const arrived = new Promise<void>((resolve) => (onArrival = resolve));
  const execute = (): Promise<never> => new Promise(() => onArrival());
  const server = await network.serve({ coordination: { ...echo, execute } });
  onTestFinished(() => server.close());
  return { server, arrived };
}

/** The address of the cluster "far" by way of a node that passes calls on to `member`, if any. */
async function detourTo(network: TestNetwork, member: string | undefined): Promise<string> {
  const via = await serve(network, {
    detours: {
      cluster: "near",
      mayPass: () => true,
      through: (_, signal, use) =>
        member === undefined
          ? Promise.reject(new MeridianError("REGION_UNAVAILABLE", "no member responds"))
          : use(channelTo(network, member), signal),
    },
  });
  return detourAddress(via, "far");
}

async function failureOf(call: Promise<unknown>): Promise<MeridianError> {
  return (await rejection(call)) as MeridianError;
}

async function endOfStream(channel: Channel): Promise<MeridianError> {
  const client = new Recorder<IServerFrame>();
  channel.session(client).send({ requests: [write] });
  return (await client.closed) as MeridianError;
}

describe.each(networks.slice(0, 2))("over $name", (network) => {
  test("a call or a stream to a closed port is not sent", async () => {
    const channel = channelTo(network, await closedPort(network));
    expect(await failureOf(channel.execute(write))).toMatchObject(unsent);
    expect(await endOfStream(channel)).toMatchObject(unsent);
  });

  test("a call or a stream on a closed channel is not sent", async () => {
    const channel = channelTo(network, await serve(network, { coordination: echo }));
    channel.close();
    expect(await failureOf(channel.execute(write))).toMatchObject(unsent);
    expect(await endOfStream(channel)).toMatchObject(unsent);
  });

  test.each([
    ["write", write, "UNKNOWN"],
    ["addition", { addition: { path: "/a", amount: 1 } }, "UNKNOWN"],
    ["read", read, "REGION_UNAVAILABLE"],
  ])("a %s whose connection breaks after it has left counts as sent", async (_, request, code) => {
    const { server, arrived } = await silentServer(network);
    const failure = failureOf(channelTo(network, server.address).execute(request));
    await arrived;
    await server.close();
    const error = await failure;
    expect([error.code, error.isUnsent]).toEqual([code, undefined]);
  });

  test("a write whose channel is closed after it has left counts as sent", async () => {
    const { server, arrived } = await silentServer(network);
    const channel = channelTo(network, server.address);
    const failure = failureOf(channel.execute(write));
    await arrived;
    channel.close();
    const error = await failure;
    expect([error.code, error.isUnsent]).toEqual(["UNKNOWN", undefined]);
  });

  test("a cancelled or late call is unsent only if it never began", async () => {
    const { server, arrived } = await silentServer(network);
    const channel = channelTo(network, server.address);
    const giveUp = new AbortController();
    const { signal } = giveUp;
    const cancelled = failureOf(channel.execute(write, { signal }));
    await arrived;
    giveUp.abort();
    const errors = [
      await cancelled,
      await failureOf(channel.execute(write, { deadlineMs: 20 })),
      await failureOf(channel.execute(write, { signal })),
    ];
    expect(errors.map((it) => [it.code, it.isUnsent])).toEqual([
      ["UNKNOWN", undefined],
      ["DEADLINE", undefined],
      ["UNKNOWN", true],
    ]);
  });
});

describe.each(networks.slice(0, 2))("across a hop over $name", (network) => {
  test.each(["has no member", "finds the member's port closed"])(
    "a detour that %s says so in words that earlier releases match",
    async (how) => {
      const member = how === "has no member" ? undefined : await closedPort(network);
      const channel = channelTo(network, await detourTo(network, member));
      for (const error of [await failureOf(channel.execute(write)), await endOfStream(channel)]) {
        expect(error).toMatchObject(unsent);
        expect(error.description).toMatch(/^(no detour: |no connection|no server at )/);
      }
    },
  );

  test.each(["directly", "by a detour"])(
    "a handler's own unsent call does not make its caller's look unsent, %s",
    async (way) => {
      const onward = await failureOf(channelTo(network, await closedPort(network)).execute(write));
      const member = await serve(network, {
        coordination: {
          ...echo,
          execute: () => Promise.reject(onward),
          session: (stream) => ({ onFrame: () => stream.close(onward), onClose: () => undefined }),
        },
        detours: { cluster: "far", mayPass: () => true, through: () => Promise.reject(onward) },
      });
      const address = way === "directly" ? member : await detourTo(network, member);
      const channel = channelTo(network, address);
      const errors = [await failureOf(channel.execute(write)), await endOfStream(channel)];
      expect(errors.map(({ code }) => code)).toEqual(["UNKNOWN", "REGION_UNAVAILABLE"]);
      for (const { isUnsent, description } of errors) {
        expect(description).toContain(onward.description);
        expect([isUnsent, saysNeverSent(description)]).toEqual([undefined, false]);
      }
    },
  );
});

test("grpc-js does not send a call whose channel is closed while it connects", async () => {
  const channel = channelTo(grpcNetwork, await serve(grpcNetwork, { coordination: echo }));
  const failure = failureOf(channel.execute(write));
  channel.close();
  const error = await failure;
  expect(error).toMatchObject(unsent);
  expect(String(error.cause)).toContain("Channel closed");
});

test("grpc-js does not send a call to a malformed address", async () => {
  const error = await failureOf(channelTo(grpcNetwork, "127.0.0.1:port").execute(write));
  expect(error).toMatchObject(unsent);
  expect(String(error.cause)).toContain("Failed to parse DNS address");
});

test("an earlier release's handler that passes a failed connection on is not believed", () => {
  const passedOn = new MeridianError("REGION_UNAVAILABLE", "no connection to c:1: refused");
  const { code = 0, details = "", ...trailers } = statusOf(passedOn);
  const error = errorOfStatus({ code, details, ...trailers });
  expect([error.description, error.isUnsent]).toEqual([passedOn.description, undefined]);
  expect(fromDetour(error, false).isUnsent).toBe(true);
  const atLastHop = fromDetour(error, true);
  expect([atLastHop.isUnsent, saysNeverSent(atLastHop.description)]).toEqual([undefined, false]);
});
