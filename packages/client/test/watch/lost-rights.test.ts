import { errorCodeNumber, HiddenNodes, MeridianError } from "@meridian/wire";
import { describe, expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import type { ClientChannel } from "../../src/connection/channel.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

const path = "/locks/a";

/** Creates a client whose streams the test can reject, as a node does after revoking access. */
async function scene() {
  const fleet = new FakeFleet();
  for (const each of ["/locks", path]) fleet.cluster("global").seed(each);
  const open = new Set<(error: MeridianError) => void>();
  const watches = new Set<(error: MeridianError) => void>();
  let refusal: MeridianError | undefined;
  const openChannel = (address: string): ClientChannel => {
    const channel = fleet.channel(address);
    const gate = <T extends { close(): void }>(stream: T, onClose: (error: Error) => void): T => {
      const end = (error: MeridianError): void => {
        onClose(error);
        stream.close();
      };
      const refused = refusal;
      if (refused === undefined) open.add(end);
      else fleet.runtime.defer(() => end(refused));
      return stream;
    };
    return {
      topology: (options) => channel.topology(options),
      status: (options) => channel.status(options),
      close: () => channel.close(),
      follow: (handler) => gate(channel.follow(handler), (error) => handler.onClose(error)),
      session(handler) {
        const onFrame: typeof handler.onFrame = (frame) => {
          for (const { id: watch } of frame.responses) {
            watches.add(({ code, description: message }) => {
              const error = { code: errorCodeNumber(code), message, hint: "", retryAfterMs: 0 };
              const events = [
                { watch, events: [], positions: [], omitted: [], laterResponses: 0, error },
              ];
              handler.onFrame({ ...frame, welcome: undefined, responses: [], events });
            });
          }
          handler.onFrame(frame);
        };
        return gate(channel.session({ ...handler, onFrame }), (error) => handler.onClose(error));
      },
    };
  };
  const [client, other] = [await fleet.client({ openChannel }), await fleet.client()];
  const losses = {
    /** The node resets the streams, and refuses new ones. */
    UNAUTHENTICATED(): void {
      refusal = new MeridianError("UNAUTHENTICATED", "the caller's token is refused");
      for (const end of open) end(new MeridianError("REGION_UNAVAILABLE", "Call cancelled"));
    },
    /** The node ends the watches, but keeps the streams open. */
    PERMISSION_DENIED(): void {
      for (const end of watches) end(new MeridianError("PERMISSION_DENIED", "no access rule"));
    },
  };
  const refuse = (error: MeridianError): void => void (refusal = error);
  return { fleet, client, other, losses, refuse };
}

async function drain(events: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of events);
}

/** Work that waits on a watch, and must reject when the watch is refused. */
const waits: Record<string, (client: Meridian, other: Meridian) => Promise<unknown>> = {
  "a watch": (client) => drain(client.watch(path)),
  "a cached subtree": (client) => drain(client.cachedSubtree(path)),
  "a view of members": (client) => drain(client.membership(path).changes()),
  "a wait at a barrier": (client) => client.barrier(path).wait(),
  "a wait for a queue's item": (client) => client.queue(path).take(),
  async "a wait for a lock"(client, other) {
    await other.lock(path).acquire();
    await client.lock(path).acquire();
  },
};

describe.each(["UNAUTHENTICATED", "PERMISSION_DENIED"] as const)("%s", (code) => {
  test.each(Object.entries(waits))("ends %s", async (_, wait) => {
    const { fleet, client, other, losses } = await scene();
    let outcome = "waiting";
    void codeOf(wait(client, other)).then((found) => (outcome = found));
    await fleet.runtime.run(3_000);
    expect(outcome).toBe("waiting");
    losses[code]();
    await fleet.runtime.run(1_500);
    expect(outcome).toBe(code);
  });

  test("tells the holder of a lock, which would not hear that its node was deleted", async () => {
    const { fleet, client, losses } = await scene();
    const held = await fleet.runtime.until(client.lock(path).acquire());
    await fleet.runtime.run(3_000);
    losses[code]();
    await fleet.runtime.run(1_500);
    expect(held.lost.reason).toMatchObject({ code });
  });

  test("ends a near cache", async () => {
    const { fleet, client, losses } = await scene();
    const cache = await fleet.runtime.until(client.nearCache(path));
    expect(cache.get(path)).toBeDefined();
    losses[code]();
    await fleet.runtime.run(1_500);
    expect(() => cache.get(path)).toThrow(code);
  });
});

test("a revoked token ends a change stream", async () => {
  const { fleet, client, losses } = await scene();
  const ended = codeOf(drain(client.changes({ cluster: "global" })));
  await fleet.runtime.run(3_000);
  losses.UNAUTHENTICATED();
  expect(await fleet.runtime.until(ended)).toBe("UNAUTHENTICATED");
});

test("a cached subtree asks for every node, and fails where data is withheld", async () => {
  const { fleet, client } = await scene();
  fleet.cluster("global").seed(`${path}/b`, "secret");
  const servers = fleet.select(() => true);
  const { stat } = fleet.cluster("global").nodes.get(`${path}/b`) ?? {};
  for (const server of servers) {
    server.script = ({ children }) => {
      return children && { children: { stat, children: [{ path: "b", stat }] } };
    };
  }
  const { ready } = client.cachedSubtree("/locks", { consistency: "strict" });
  expect(await fleet.runtime.until(codeOf(ready))).toBe("PERMISSION_DENIED");
  const watches = servers.flatMap(({ seen }) => seen.flatMap(({ watch }) => watch ?? []));
  expect(new Set(watches.map(({ hidden }) => hidden))).toEqual(new Set([HiddenNodes.REFUSE]));
});

test("a lock stays held through an error of its watch that denies nothing", async () => {
  const { fleet, client, other } = await scene();
  const error = { code: errorCodeNumber("CAUSALITY_LOST"), message: "" };
  const servers = fleet.select(() => true);
  for (const server of servers) server.script = ({ watch }) => watch && { error };
  const held = await fleet.runtime.until(client.lock(path).acquire());
  await fleet.runtime.run(3_000);
  expect(held.isHeld).toBe(true);
  for (const server of servers) server.script = undefined;
  await fleet.runtime.until(other.delete(held.path));
  await fleet.runtime.run(3_000);
  expect(held.lost.reason).toMatchObject({ code: "NO_NODE" });
});

test.each(["COMPACTED", "UNSUPPORTED", "BAD_PATH"] as const)(
  "a change stream that every node closes with %s ends, and does not fall silent",
  async (code) => {
    const { fleet, client, refuse } = await scene();
    refuse(new MeridianError(code, "refused"));
    let outcome = "waiting";
    void codeOf(drain(client.changes({ prefix: path }))).then((found) => (outcome = found));
    await fleet.runtime.run(3_000);
    expect(outcome).toBe(code);
  },
);
