/** The most expensive writes that the limits allow, against nodes with small heaps. */
import { connect, type MultiOperation } from "@meridian/client";
import { opcode } from "@meridian/doors/zookeeper-protocol";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { base64, Gateway } from "../stores/gateway.ts";
import { type Field, packetOf } from "../stores/zookeeper-client.ts";
import { until } from "../support/condition.ts";
import { ZookeeperFrames } from "../support/zookeeper-frames.ts";
import { times } from "./etcd-wire.ts";
import { call, dial } from "./neighbours.ts";
import { nodeOf, SharedNodes } from "./shared-nodes.ts";

const seed = Number(process.env["SEED"] ?? 120);
const processes = ["eu-global-1", "us-global-1", "ap-global-1", "eu-1"];
const tooLarge = /may change|too large|TOO_LARGE|error -5$/;
const noRoom = /space exceeded|QUOTA_EXCEEDED|too many requests|OVERLOADED|no leader|error -1$/;
/** The write went through the log. An undone one fails at its last part. */
const applied = /^applied$|NO_NODE|error -101$/;

/** What the paths of a write look like, and whether its last part fails. */
interface Shape {
  readonly depth: number;
  readonly nameLength: number;
  readonly isUndone: boolean;
}

/** Writes all paths in one request. It rejects with the refusal. */
type Write = (address: string, paths: readonly string[], shape: Shape) => Promise<unknown>;

interface Way {
  /** The store, or "" for the native port. */
  readonly store: string;
  readonly depths: readonly number[];
  /** The bytes that a request may have, and those that a part takes beside its path. */
  readonly bytes: { readonly max: number; readonly perPart: number };
  readonly write: Write;
}

/** Nests operations as deeply as etcd's limit of 128 requires. */
function txnOf(operations: readonly object[]): object {
  if (operations.length <= 32) return { success: operations };
  const size = Math.ceil(operations.length / 32);
  const parts = times(Math.ceil(operations.length / size), (at) => {
    return { request_txn: txnOf(operations.slice(at * size, (at + 1) * size)) };
  });
  return { success: parts };
}

const ways: Readonly<Record<string, Way>> = {
  "the etcd door": {
    store: "etcd",
    depths: [0, 3, 31],
    bytes: { max: 1_500_000, perPart: 12 },
    async write(address, paths) {
      using line = dial(address);
      await call(line, "Txn", txnOf(paths.map((key) => ({ request_put: { key } }))));
    },
  },
  "the gateway": {
    store: "etcd",
    depths: [0, 3, 31],
    bytes: { max: 1_100_000, perPart: 24 },
    write(address, paths) {
      const puts = paths.map((key) => ({ request_put: { key: base64(key) } }));
      return new Gateway(address).must("kv/txn", txnOf(puts));
    },
  },
  "the ZooKeeper door": {
    store: "zookeeper",
    depths: [0, 0, 0],
    bytes: { max: 1_000_000, perPart: 48 },
    async write(address, paths, { isUndone }) {
      using session = await ZookeeperFrames.open(address);
      const anyone: Field = [[31, "world", "anyone"]];
      const parts = paths.map((path) => packetOf(opcode.create, false, -1, path, "", anyone, 0));
      if (isUndone) parts.push(packetOf(opcode.delete, false, -1, "/absent", -1));
      const body = [...parts, packetOf(-1, true, -1)].map((packet) => packet.subarray(4));
      const error = await session.ask(opcode.multi, Buffer.concat(body));
      if (error !== 0) throw new Error(`error ${error}`);
    },
  },
  "the native port": {
    store: "",
    depths: [0, 30, 2_000, 16_000],
    bytes: { max: 2_000_000, perPart: 32 },
    async write(address, paths, { isUndone }) {
      await using client = await connect({ endpoints: [address], region: "eu" });
      const parts = paths.map((path): MultiOperation => {
        return { kind: "create", path: `/global/offender${path}`, parents: true };
      });
      if (isUndone) parts.push({ kind: "delete", path: "/global/offender/absent" });
      await client.multi(parts, { deadlineMs: 60_000 });
    },
  },
};

/** Starts with the longest request, and shortens it until the leader admits it. */
async function writeMost(way: Way, address: string, name: string, shape: Shape): Promise<string> {
  const { depth, nameLength } = shape;
  const pathOf = (at: number, levels: number): string =>
    `/${name}${at.toString(36).padEnd(nameLength, "-")}${"/a".repeat(levels)}`;
  let count = Math.floor(way.bytes.max / (way.bytes.perPart + pathOf(40_000, depth).length));
  for (let levels = depth; ;) {
    const paths = times(count, (at) => pathOf(at, levels));
    const outcome = await way.write(address, paths, shape).then(
      () => "applied",
      ({ code = "", message }: Error & { code?: string }) => `${code} ${message}`,
    );
    const isRefused = tooLarge.test(outcome) || noRoom.test(outcome);
    if (!isRefused || (count === 1 && levels === 0)) return outcome;
    const [, fitting, found] = /change (\d+) .* not (\d+)/.exec(outcome) ?? [];
    const share = found === undefined ? 0.7 : (0.98 * Number(fitting)) / Number(found);
    if (count === 1) levels = Math.floor(0.7 * levels);
    count = Math.max(1, Math.floor(share * count));
  }
}

test.for(Object.entries(ways))(
  `each write at %s is applied or refused, and all nodes start again (seed ${seed})`,
  { timeout: 280_000 },
  async ([, way]) => {
    await using nodes = await SharedNodes.start();
    const { platform } = nodes;
    const deaths = () => (platform.dead.length === 0 ? "" : nodes.lastLogLines());
    const door = () => new Gateway(nodes.addressOf("etcd", nodeOf.leader));
    await until("the door serves", 20_000, () => door().put("/old/key", "x"));
    const shape = fc.record({
      nameLength: fc.constantFrom(1, 1, 200),
      isUndone: fc.boolean(),
      node: fc.constantFrom(...Object.values(nodeOf)),
    });
    const { length } = way.depths;
    const depths = fc.shuffledSubarray([...way.depths], { minLength: length });
    const drawn = fc.tuple(depths, fc.array(shape, { minLength: length, maxLength: length }));
    const [order, shapes] = (await fc.sample(drawn, { seed, numRuns: 1 }))[0]!;
    const outcomes: string[] = [];
    for (const [round, { node, ...rest }] of shapes.entries()) {
      const address = nodes.addressOf(way.store, node);
      const own = { ...rest, depth: order[round]! };
      const both = ["x", "y"].map((name) => writeMost(way, address, `${name}${round}`, own));
      outcomes.push(...(await Promise.all(both)));
      expect(deaths()).toBe("");
    }
    expect(outcomes).toContainEqual(expect.stringMatching(applied));
    const isOdd = (outcome: string) => ![applied, noRoom].some((it) => it.test(outcome));
    expect(outcomes.filter(isOdd)).toEqual([]);

    for (const name of processes) await platform.stop(name);
    for (const name of processes) platform.run(name);
    const range = { key: base64("/old/"), range_end: base64("/old0") };
    await until("a delete works", 90_000, () => door().must("kv/deleterange", range));
    for (const name of processes) {
      const near = new Gateway(nodes.addressOf("etcd", name));
      const read = async () => (await near.list("/old/", { serializable: true })).length === 0;
      await until(`${name} has applied it`, 60_000, async () => (await read()) || undefined);
    }
    expect(deaths()).toBe("");
  },
);
