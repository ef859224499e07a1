import type { Encodable, IClientFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import { type PlatformView, dialerFor } from "../../src/node/clusters.ts";
import { opened, startedNode } from "../support/own-node-scene.ts";

const handler = { onFrame: () => undefined, onClose: () => undefined };

test("a client at a node of another cluster has its own rights there, and a region", async () => {
  const sent: Encodable<IClientFrame>[] = [];
  const stream = {
    bufferedBytes: 0,
    send: (frame: Encodable<IClientFrame>): void => void sent.push(frame),
    close: () => undefined,
  };
  const member = { channel: { session: () => stream } } as never;
  const others: PlatformView["others"] = { call: (_, attempt) => attempt(member, {} as never) };
  await dialerFor({ others, region: "eu" }, "global")((node) => {
    const session = node.session(handler, { address: "10.0.0.1:1", identities: ["ip:10.0.0.1"] });
    session.send({ hello: { knowsGroups: true, sessionId: 7 } });
    session.send({ acknowledged: 1 });
    return Promise.resolve();
  }, false);
  expect(sent).toEqual([
    {
      hello: {
        knowsGroups: true,
        sessionId: 7,
        region: "eu",
        cluster: "global",
        visitor: { identities: ["ip:10.0.0.1"] },
      },
    },
    { acknowledged: 1 },
  ]);
});

test("a node's stream for a visitor is decided by what the visitor has proved", async () => {
  const { scene, node } = await startedNode();
  const path = "/regions/us-west/a";
  const access = { entries: [{ permissions: 31, scheme: "digest", id: "anna:1" }] };
  const codeFor = async (identities: readonly string[], visitor?: readonly string[]) => {
    const { stream, responses } = opened(node, identities);
    const hello = {
      knowsGroups: true,
      sessionId: 0,
      ...(visitor && { visitor: { identities: visitor } }),
    };
    stream.send({ hello, requests: [{ id: 1, get: { path } }] });
    await scene.until("the read is answered", () => responses().length > 0);
    return responses()[0]?.error === undefined ? "permitted" : "refused";
  };
  const maker = opened(node, ["digest:anna:1"]);
  const hello = {
    knowsGroups: true,
    sessionId: 9,
    secret: Buffer.alloc(16),
    timeoutMs: 60_000,
    create: true,
  };
  maker.stream.send({ hello, requests: [{ id: 1, sequence: 1, create: { path, access } }] });
  await scene.until("the node is there", () => maker.responses().length > 0);
  expect(await codeFor(["super:node"])).toBe("permitted");
  expect(await codeFor(["super:node"], [])).toBe("refused");
  expect(await codeFor(["super:node"], ["digest:anna:1"])).toBe("permitted");
  expect(await codeFor(["digest:bert:2"], ["digest:anna:1"])).toBe("refused");
});
