import { connect } from "node:http2";
import { type CoordinationHandlers, frameOf, openChannel, serve } from "@meridian/transport";
import { CoordinationService } from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";
import { AdmissionController } from "../../src/admission/admission-controller.ts";
import { admissionLimits, systemClock } from "../../src/index.ts";

const mebibyte = 1 << 20;

async function portOf(controller: AdmissionController, store: string): Promise<string> {
  const coordination = {
    execute: () => ({ response: {}, servedBy: {} }),
    admission: { flow: (owner) => controller.flow({ ...owner, store }) },
  } satisfies Partial<CoordinationHandlers> as unknown as CoordinationHandlers;
  const server = await serve({ listen: "127.0.0.1:0", coordination, limits: { graceMs: 20 } });
  onTestFinished(() => server.close());
  return server.address;
}

test.each([
  ["leaves half sent", false],
  ["trickles", true],
])("a large write passes a store that %s hundreds of messages", async (_, trickles) => {
  const controller = new AdmissionController(
    systemClock,
    admissionLimits({ bufferBytes: 96 << 20 }),
  );
  const address = await portOf(controller, "/offender");
  const head = { ":method": "POST", ":path": CoordinationService.set.path };
  const half = frameOf(Buffer.alloc(mebibyte)).subarray(0, 100_000);
  const streams = Array.from({ length: 6 }).flatMap(() => {
    const line = connect(`http://${address}`, { maxSessionMemory: 100 }).on("error", () => {});
    return Array.from({ length: 100 }, () => {
      const stream = line.request({ ...head, "content-type": "application/grpc" });
      stream.on("error", () => {}).write(half);
      return stream;
    });
  });
  const drip = (): void => streams.forEach((it) => it.writable && it.write("x"));
  const timer = trickles ? setInterval(drip, 100) : undefined;
  onTestFinished(() => clearInterval(timer));
  const isFull = () => controller.uses().some((it) => it.resource === "uploads" && it.refused > 0);
  await expect.poll(isFull, { timeout: 30_000 }).toBe(true);

  const neighbour = openChannel(await portOf(controller, "/neighbour"));
  onTestFinished(() => neighbour.close());
  const set = { path: "/a", data: Buffer.alloc(1.5 * mebibyte) };
  const writes = [1, 2, 3].map(() => neighbour.execute({ set }, { deadlineMs: 10_000 }));
  await expect(Promise.all(writes)).resolves.toHaveLength(3);
});
