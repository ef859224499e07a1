/** Nodes that do not name their release. */
import { Client, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import { AdminService, ChangesService, PeerService } from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { userAgent } from "../../src/grpc/client-options.ts";
import { openChannel, serve } from "../../src/index.ts";

const asIs = (bytes: Buffer) => bytes;
const nothing = Buffer.alloc(0);

async function start() {
  const namedOnly = new AbortController();
  const logged: string[] = [];
  const refuse = () => Promise.reject(new Error("not asked"));
  const server = await serve({
    listen: "127.0.0.1:0",
    namedOnly: namedOnly.signal,
    onRefusal: ({ reason }) => logged.push(reason),
    admin: { status: () => ({ node: "a" }), topology: refuse, transferLeadership: refuse },
    changes: { follow: (stream) => (stream.send({}), { onFrame() {}, onClose() {} }) },
    peers: new Map(),
  });
  const unnamed = new Client(server.address, credentials.createInsecure());
  onTestFinished(() => (unnamed.close(), server.close()));
  const status = (metadata: Metadata) =>
    new Promise((resolve) => {
      unnamed.makeUnaryRequest(AdminService.status.path, asIs, asIs, nothing, metadata, (error) =>
        resolve(error?.details ?? "served"),
      );
    });
  return { server, namedOnly, logged, unnamed, status };
}

function ofNode(): Metadata {
  return Metadata.fromHttp2Headers({ "meridian-node": "1" });
}

test("calls name the package's version", () => {
  expect(userAgent).toBe(`meridian/${manifest.version}`);
});

test("only unnamed nodes are refused, and only once the cluster asks for names", async () => {
  const { server, namedOnly, logged, status } = await start();
  expect(await status(ofNode())).toBe("served");
  namedOnly.abort();
  expect(await status(ofNode())).toContain("install 0.7.0");
  expect(logged).toEqual([expect.stringContaining("install 0.7.0")]);
  expect(await status(new Metadata())).toBe("served");
  const named = openChannel(server.address, { isNode: true });
  onTestFinished(() => named.close());
  expect(await named.status()).toMatchObject({ node: "a" });
});

test("the streams that an unnamed node has opened end then", async () => {
  const { namedOnly, unnamed, status } = await start();
  const peer = Promise.withResolvers<ServiceError | null>();
  unnamed.makeClientStreamRequest(PeerService.connect.path, asIs, asIs, peer.resolve);
  const follow = Promise.withResolvers<ServiceError>();
  unnamed
    .makeBidiStreamRequest(ChangesService.follow.path, asIs, asIs, ofNode())
    .on("error", follow.resolve)
    .resume();
  await status(ofNode());
  await status(ofNode());
  namedOnly.abort();
  expect((await peer.promise)?.details).toContain("install 0.7.0");
  expect((await follow.promise).details).toContain("install 0.7.0");
});
