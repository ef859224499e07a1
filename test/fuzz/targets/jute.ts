import { deepStrictEqual } from "node:assert";
import {
  ClientIdentities,
  JuteError,
  JuteReader,
  JuteWriter,
  opcode,
  PacketReader,
  readGreeting,
  RootedPaths,
  ruleOfOpcode,
  SystemNodes,
  WatchBook,
} from "@meridian/doors/parsers";
import { ClientFrame } from "@meridian/wire";
import { chunksOf, refused, type Target } from "../target.ts";

const bytesMax = 2 ** 20;
/** No request has this opcode, so it marks the first packet of a connection. */
const greeting = 0;

/** ZooKeeper's packets, up to the requests that a door makes of them. An input is one packet. */
export function jute(): Target {
  const acl = [2, 31, "world", "anyone", 1, "ip", "10.0.0.0/8"];
  const create = ["/a/b", "data", ...acl, 0];
  const part = (type: number, ...fields: readonly Field[]) => [type, false, -1, ...fields];
  const end = [-1, true, -1];
  const parts = [
    part(opcode.create, ...create),
    part(opcode.setData, "/a", "data", 3),
    part(opcode.check, "/a", 3),
    part(opcode.delete, "/a", -1),
  ];
  const reads = [part(opcode.getData, "/a", false), part(opcode.getChildren, "/a", false)];
  const lists = [2, "/a", "/b"];
  const login = `username="a",realm="zk-sasl-md5",nonce="n",nc=00000001,cnonce="c",response=0`;
  const requests: readonly (readonly Field[])[] = [
    [greeting, 0, 30_000, 0, 7, "0123456789abcdef", true],
    [opcode.create, ...create],
    [opcode.createContainer, ...create.with(-1, 4)],
    [opcode.createTtl, ...create.with(-1, 5), 0, 60_000],
    [opcode.delete, "/a", -1],
    [opcode.setData, "/zookeeper/quota/a", "count=1", 1],
    [opcode.setAcl, "/a", 2, 31, "auth", "", 1, "digest", "a:b", 0],
    ...[opcode.exists, opcode.getData, opcode.getChildren2].map((type) => [type, "/a", true]),
    ...[opcode.sync, opcode.getAcl, opcode.getEphemerals].map((type) => [type, "/a"]),
    ...[opcode.addWatch, opcode.removeWatches].map((type) => [type, "/a", 1]),
    [opcode.multi, ...parts.flat(), ...end],
    [opcode.multiRead, ...reads.flat(), ...end],
    [opcode.setWatches2, 0, 9, ...lists, ...lists, ...lists, ...lists, ...lists],
    [opcode.auth, 0, "digest", "user:password"],
    [opcode.sasl, login],
  ];
  const words = [...parts, ...reads, acl, [-1], [0], ["/"], ["/zookeeper"]].map(bytesOf);
  return { samples: requests.map((fields) => bytesOf([1, ...fields])), words, bytesMax, parse };
}

function parse(packet: Buffer): boolean {
  deepStrictEqual(packetsIn(chunksOf(packet)), packetsIn([packet]), "chunks change the packets");
  try {
    const from = new JuteReader(packet);
    from.int();
    const type = from.int();
    if (type === greeting) {
      ClientFrame.encode({ hello: readGreeting(packet, 1, Buffer.of(1)).hello });
      return true;
    }
    const plan = ruleOfOpcode(type).translate?.(from, newTranslator());
    for (const request of plan?.requests ?? []) ClientFrame.encode({ requests: [request] });
    return plan !== undefined;
  } catch (error) {
    return refused(error, error instanceof JuteError);
  }
}

/** Reads bytes as a connection's. A negative length ends that. */
function packetsIn(chunks: readonly Buffer[]): readonly string[] {
  const reader = new PacketReader(64);
  const found: string[] = [];
  for (const chunk of chunks) {
    reader.push(chunk);
    for (let next = reader.next(); next !== undefined; next = reader.next()) {
      found.push(next.bytes.toString("latin1"));
      if (next.kind === "too-long" && next.length < 0) return found;
    }
  }
  return found;
}

function newTranslator() {
  const paths = new RootedPaths("/store");
  const never = (): boolean => false;
  const identities = new ClientIdentities("127.0.0.1", undefined, { passwordOf: () => "secret" });
  identities.add("digest", Buffer.from("a:b"));
  identities.logIn(Buffer.of());
  let id = 0;
  const nextId = (): number => (id += 1);
  const watches = new WatchBook(nextId, () => undefined);
  const system = new SystemNodes(paths, never, never);
  return { paths, system, watches, identities, arrivalOf: () => 0, indexOf: () => 0 };
}

type Field = number | string | boolean;

function bytesOf(fields: readonly Field[]): Buffer {
  const to = new JuteWriter();
  for (const field of fields) {
    if (typeof field === "number") to.int(field);
    else if (typeof field === "string") to.text(field);
    else to.bool(field);
  }
  return to.packet().subarray(4);
}
