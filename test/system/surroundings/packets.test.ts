/** A server and the command talk over the network of packets, whose effects must be real. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Wan, whyNoWan } from "../../wan/wan.ts";
import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { timed } from "../support/figures.ts";
import { program } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

const sites = ["east", "west", "south"] as const;
type Site = (typeof sites)[number];

const port = 24_000;
const path = "/regions/east";
const valueBytes = 200_000;

test("delay, rate, loss and silence reach real processes, and bytes are counted", async ({
  skip,
}) => {
  const reason = whyNoWan();
  if (reason !== undefined) skip(reason);
  await using wan = await Wan.start(sites);
  await using scratch = new Scratch("packets");
  startServer(wan, scratch);
  await until("the server takes a write", 30_000, () => write(wan, "east"));
  await expectBytes(wan);
  await expectDelayAndRate(wan);
  await expectLoss(wan);
  await expectSilence(wan);
});

async function expectBytes(wan: Wan<Site>): Promise<void> {
  expect(await wan.bytes("west", "east")).toBe(0);
  await write(wan, "west");
  expect(await wan.bytes("west", "east")).toBeGreaterThan(valueBytes);
  expect(await wan.bytes("east", "west")).toBeGreaterThan(0);
  expect(await wan.bytes("south", "east")).toBe(0);
}

async function expectDelayAndRate(wan: Wan<Site>): Promise<void> {
  const delayMs = 250;
  await wan.shape("south", "east", { delayMs });
  // The command's own start may take longer than the delay, so time a handshake with the server.
  const handshake = `
    const fromMs = performance.now();
    const socket = net.connect(${port}, "${wan.addressOf("east")}", () => {
      process.stdout.write(String(performance.now() - fromMs));
      socket.destroy();
    });`;
  const { stdout } = await wan.run("south", [process.execPath, "--eval", handshake]);
  expect(Number(stdout)).toBeGreaterThanOrEqual(2 * delayMs);

  const rateMbit = 0.5;
  await wan.shape("south", "east", { rateMbit });
  const { elapsedMs } = await timed(() => write(wan, "south"));
  expect(elapsedMs).toBeGreaterThan((8 * valueBytes) / (1_000 * rateMbit));
}

async function expectLoss(wan: Wan<Site>): Promise<void> {
  // A link keeps the order of packets, so only a loss makes the receiver queue one behind a gap.
  const before = await counter(wan, "east", "TcpExtTCPOFOQueue");
  await wan.shape("west", "east", { lossPercent: 5 }, { isOneWay: true });
  const value = await until("a write arrives with gaps", 30_000, async () => {
    const written = await write(wan, "west");
    return (await counter(wan, "east", "TcpExtTCPOFOQueue")) > before ? written : undefined;
  });
  expect((await meridian(wan, "east", ["get", path])).stdout).toContain(value);
  await wan.shape("west", "east", {});
}

async function expectSilence(wan: Wan<Site>): Promise<void> {
  const carried = () => Promise.all([wan.bytes("west", "east"), wan.bytes("east", "west")]);
  const read = () => meridian(wan, "west", ["get", path], { timeoutMs: 2_000 });
  await wan.cut("west", "east");
  const [there, back] = await carried();
  const before = await counter(wan, "west", "TcpExtTCPSynRetrans");
  await until("TCP repeats a SYN that got no answer", 30_000, async () => {
    await read();
    return (await counter(wan, "west", "TcpExtTCPSynRetrans")) > before || undefined;
  });
  expect(await carried()).toEqual([there, back]);

  await wan.heal("west", "east", { isOneWay: true });
  const { code } = await until("packets pass one way", 30_000, async () => {
    const ended = await read();
    return (await wan.bytes("west", "east")) > there ? ended : undefined;
  });
  expect(code).toBe(3);
  expect(await wan.bytes("east", "west")).toBe(back);

  await wan.heal("west", "east");
  await write(wan, "west");
}

/** Starts a region of one voter in the east. It ends with the scratch directory. */
function startServer(wan: Wan<Site>, scratch: Scratch): void {
  const address = endpointOf(wan);
  const place = { node: "east-1", region: "east", role: "regional-voter" };
  const cluster = [{ ...place, address }];
  const data = join(scratch.path, place.node);
  const config = {
    ...place,
    listen: address,
    tls: "off",
    data,
    cluster,
    regions: { east: cluster },
  };
  const launcher = wan.launcher("east");
  new Server(scratch, { name: place.node, address }, JSON.stringify(config), { launcher }).start();
}

/** Writes a value that no compression shrinks below `valueBytes`, and returns it. */
async function write(wan: Wan<Site>, site: Site): Promise<string> {
  const value = randomBytes(valueBytes).toString("base64");
  const { code, stderr } = await meridian(wan, site, ["set", path, "-"], { stdin: value });
  expect(code, `in ${site}: ${stderr}`).toBe(0);
  return value;
}

function meridian(
  wan: Wan<Site>,
  site: Site,
  args: readonly string[],
  { stdin = "", timeoutMs = 120_000 } = {},
) {
  const flags = ["--endpoints", endpointOf(wan), "--region", "east", "--timeout", `${timeoutMs}`];
  return wan.run(site, [process.execPath, program, ...args, ...flags], stdin);
}

function endpointOf(wan: Wan<Site>): string {
  return `${wan.addressOf("east")}:${port}`;
}

/** Reads one of the kernel's network counters for a site. */
async function counter(wan: Wan<Site>, site: Site, name: string): Promise<number> {
  const { stdout } = await wan.run(site, ["nstat", "--ignore", "--noupdate", "--zeros", name]);
  return Number(new RegExp(`${name} +(\\d+)`).exec(stdout)?.[1]);
}
