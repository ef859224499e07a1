import { Socket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { connect } from "node:net";

import type { FleetStatus } from "@meridian/admin";
import {
  decode,
  encode,
  streamDecode,
  streamEncode,
  type OptAnswer,
  type Packet,
  type RecordType,
} from "dns-packet";
import { array, assert, integer, nat, property, tuple } from "fast-check";
import { expect, test, vi } from "vitest";

import { answerTo, type DnsReply } from "../src/dns/answer.ts";
import { replyTo } from "../src/dns/message.ts";
import { nameServersOf } from "../src/dns/name-servers.ts";
import { networksOf } from "../src/dns/networks.ts";
import { nearestPlaces, placesOf, type Places } from "../src/dns/places.ts";
import { serveNames } from "../src/dns/server.ts";

const servers = ["ns1.dns.meridian.example=192.0.2.53", "NS2.example.org."];
const zone = {
  name: "meridian.example",
  ttlSeconds: 5,
  nameServers: nameServersOf(servers, "meridian.example", "127.0.0.1"),
};

/** Describes a test region, whose nodes are 10.N.0.1 to 10.N.0.3. */
interface RegionStory {
  readonly isLed?: boolean;
  readonly partitionState?: string;
  readonly answers?: boolean;
  readonly host?: string;
  /** Round-trip times measured by the region's leader. */
  readonly roundTripMs?: Readonly<Record<string, number>>;
}

function fleetOf(stories: Readonly<Record<string, RegionStory>>): Places {
  const nodes = Object.entries(stories).flatMap(([region, story], index) => {
    const { partitionState = "CONNECTED", answers = true, roundTripMs = {} } = story;
    return [1, 2, 3].map((number) => ({
      node: `${region}-${number}`,
      region,
      role: "regional-voter",
      cluster: region,
      address: `${story.host ?? `10.${index + 1}.0.${number}`}:7400`,
      status: answers
        ? {
            state: number === 1 ? "leader" : "follower",
            partitionState,
            mirrors: Object.entries(roundTripMs).map(([origin, ms]) => {
              return { origin, roundTripMs: ms };
            }),
          }
        : undefined,
    }));
  });
  const clusters = Object.fromEntries(
    Object.entries(stories).map(([region, { isLed = true }]) => {
      return [region, { leader: isLed ? `${region}-1` : "" }];
    }),
  );
  const fleet = { nodes, clusters } as unknown as FleetStatus;
  const hosts = new Map([["eu.example.net", ["192.0.2.7"]]]);
  return placesOf(fleet, nodes, { tableMs: () => undefined, hosts });
}

const three = {
  apac: { roundTripMs: { "eu-west": 180, "us-west": 120 } },
  "eu-west": { roundTripMs: { "us-west": 140 } },
  "us-west": { roundTripMs: { apac: 120 } },
};

function ask(name: string, type: RecordType, caller: string, places: Places): DnsReply {
  return answerTo({ name, type }, caller, places, zone);
}

const dataOf = ({ answers }: DnsReply): readonly unknown[] => {
  return answers.map((answer) => ("data" in answer ? answer.data : undefined));
};

test("callers are sent to their own region, and without it to the nearest that is well", () => {
  const orderOf = (stories: Readonly<Record<string, RegionStory>>, from: string): string => {
    return nearestPlaces(fleetOf(stories), from)
      .map(({ region }) => region)
      .join(" ");
  };
  expect(orderOf(three, "eu-west")).toBe("eu-west us-west apac");
  expect(orderOf({ ...three, apac: { ...three.apac, answers: false } }, "apac")).toBe(
    "us-west eu-west",
  );
  // A read-only region ranks last, even for its own callers.
  expect(orderOf({ ...three, apac: { ...three.apac, isLed: false } }, "apac")).toBe(
    "us-west eu-west apac",
  );
  const cut = { ...three, "us-west": { partitionState: "ISOLATED" } };
  expect(orderOf(cut, "us-west")).toBe("us-west apac eu-west");
  expect(orderOf(cut, "apac")).toBe("apac eu-west us-west");
});

test("a name has the addresses of a region, a node or nothing", () => {
  const places = fleetOf({ ...three, apac: { ...three.apac, answers: false } });
  const eu = ["10.2.0.1", "10.2.0.2", "10.2.0.3"];
  expect(dataOf(ask("Meridian.example.", "A", "eu-west", places))).toEqual(eu);
  expect(dataOf(ask("eu-west.meridian.example", "A", "us-west", places))).toEqual(eu);
  expect(dataOf(ask("eu-west-2.meridian.example", "A", "us-west", places))).toEqual([eu[1]]);
  // The region is down, so its name resolves to the nearest other region.
  expect(dataOf(ask("apac.meridian.example", "TXT", "eu-west", places))).toEqual([
    ["region=us-west", "caller=eu-west"],
  ]);
  const { code, authorities } = ask("nowhere.meridian.example", "A", "eu-west", places);
  expect([code, authorities[0]?.type]).toEqual(["NXDOMAIN", "SOA"]);
  expect(ask("example.org", "A", "eu-west", places).code).toBe("REFUSED");
  expect(ask("notmeridian.example", "A", "eu-west", places).code).toBe("REFUSED");
  expect(answerTo({ name: zone.name, type: "A" }, "eu-west", undefined, zone).code).toBe(
    "SERVFAIL",
  );
});

test("a question for the service has ports, and a second region to fall back to", () => {
  const places = fleetOf({ ...three, "eu-west": { ...three["eu-west"], host: "eu.example.net" } });
  const { answers, additionals } = ask("_meridian._tcp.meridian.example", "SRV", "eu-west", places);
  const found = answers.map((answer) => (answer.type === "SRV" ? answer.data : undefined));
  expect(found.map((data) => `${data?.priority} ${data?.target}:${data?.port}`)).toEqual([
    "0 eu.example.net:7400",
    "0 eu.example.net:7400",
    "0 eu.example.net:7400",
    "1 us-west-1.meridian.example:7400",
    "1 us-west-2.meridian.example:7400",
    "1 us-west-3.meridian.example:7400",
  ]);
  expect(additionals).toContainEqual({
    type: "A",
    name: "us-west-1.meridian.example",
    ttl: 5,
    data: "10.3.0.1",
  });
});

test("the longest network tells where a caller is", () => {
  const networks = networksOf(["10.0.0.0/8=us-west", "10.1.0.0/16=apac", "2001:db8::/32=eu-west"]);
  expect(networks.find("10.1.2.3")).toMatchObject({ region: "apac", scopeBits: 16 });
  expect(networks.find("10.2.2.3")).toMatchObject({ region: "us-west", scopeBits: 15 });
  expect(networks.find("2001:db8::1")).toMatchObject({ region: "eu-west", scopeBits: 32 });
  expect(networks.find("192.0.2.1")).toEqual({ region: undefined, scopeBits: 1 });
  // A dual-stack socket reports IPv4 callers in this form.
  expect(networks.find("::ffff:10.1.2.3").region).toBe("apac");
  expect(networks.find("fe80::1%eth0").region).toBeUndefined();
  expect(networksOf([]).find("192.0.2.1").scopeBits).toBe(0);
  for (const word of ["10.0.0.0=apac", "10.0.0.0/33=apac", "10.0.0.0/8=", "host/8=apac"]) {
    expect(() => networksOf([word])).toThrow(`found "${word}"`);
  }
});

test("all addresses in the scope of an answer get that answer", async () => {
  const network = tuple(nat(255), integer({ min: 24, max: 32 }));
  const holds = property(array(network, { maxLength: 5 }), nat(255), (all, host) => {
    const networks = networksOf(all.map(([at, bits], index) => `10.0.0.${at}/${bits}=r${index}`));
    const found = networks.find(`10.0.0.${host}`);
    const size = 2 ** Math.min(8, 32 - found.scopeBits);
    const scope = Array.from({ length: size }, (_, index) => host - (host % size) + index);
    // The scope is the same too, so no two scopes overlap.
    for (const other of scope) expect(networks.find(`10.0.0.${other}`)).toEqual(found);
  });
  await assert(holds, { seed: 7_871 });
});

test("the domain lists its name servers, also before the platform has answered", () => {
  for (const places of [fleetOf(three), undefined]) {
    const reply = answerTo({ name: zone.name, type: "NS" }, "apac", places, zone);
    expect(dataOf(reply)).toEqual(["ns1.dns.meridian.example", "ns2.example.org"]);
    const name = "ns1.dns.meridian.example";
    expect(reply.additionals).toEqual([{ type: "A", name, ttl: 5, data: "192.0.2.53" }]);
    expect(dataOf(answerTo({ name, type: "A" }, "apac", places, zone))).toEqual(["192.0.2.53"]);
    const start = answerTo({ name: zone.name, type: "SOA" }, "apac", places, zone);
    expect(dataOf(start)).toMatchObject([{ mname: name }]);
  }
});

test("a name server has addresses exactly if it lies in the domain", () => {
  const read = (...words: string[]) => nameServersOf(words, "m.example", "10.0.0.5");
  expect(read()).toEqual([{ name: "ns.dns.m.example", addresses: ["10.0.0.5"] }]);
  expect(nameServersOf([], "m.example", "0.0.0.0")).toMatchObject([{ addresses: [] }]);
  expect(read("a.m.example=10.0.0.1", "a.m.example=::1")).toEqual([
    { name: "a.m.example", addresses: ["10.0.0.1", "::1"] },
  ]);
  expect(() => read("a.m.example")).toThrow("needs an address");
  expect(() => read("a.example.org=10.0.0.1")).toThrow("omit its address");
  for (const word of ["", "10.0.0.1", "a b", "a.m.example=host", "m.example=10.0.0.1"]) {
    expect(() => read(word)).toThrow(`found "${word}"`);
  }
});

test.each<[string, RecordType, string]>([
  ["_tcp", "SRV", "NOERROR"],
  ["_tcp.apac", "A", "NOERROR"],
  ["dns", "A", "NOERROR"],
  ["ns1.dns", "AAAA", "NOERROR"],
  ["apac", "SOA", "NOERROR"],
  ["apac", "NS", "NOERROR"],
  ["_tcp.nowhere", "A", "NXDOMAIN"],
  ["_other._tcp", "SRV", "NXDOMAIN"],
  ["_udp", "SRV", "NXDOMAIN"],
])("%s has no %s record, and the code is %s", (label, type, code) => {
  const reply = ask(`${label}.${zone.name}`, type, "apac", fleetOf(three));
  expect(reply).toMatchObject({ code, answers: [], authorities: [{ type: "SOA" }] });
});

/** Sends an EDNS query from 192.0.2.1, encoding both query and response in the wire format. */
function exchange(extension: Partial<OptAnswer>, packet: Packet = {}) {
  const plain = { udpPayloadSize: 4_096, extendedRcode: 0, ednsVersion: 0, flags: 0, options: [] };
  const query: Packet = {
    id: 7,
    questions: [{ type: "TXT", name: zone.name }],
    additionals: [{ type: "OPT", name: ".", flag_do: false, ...plain, ...extension }],
    ...packet,
  };
  const asked: string[] = [];
  const reply = replyTo(decode(encode(query)), "192.0.2.1", (question, address) => {
    asked.push(address);
    return { reply: answerTo(question, "apac", fleetOf(three), zone), scopeBits: 16 };
  });
  const response = decode(encode(reply.packet));
  const echo = response.additionals?.find((record) => record.type === "OPT");
  return { ...response, asked, echo, subnet: echo?.options[0] };
}

test("a resolver that tells the network of its caller gets the answer for that one", () => {
  const options = [{ code: 8, ip: "10.1.0.0", sourcePrefixLength: 24 } as const];
  expect(exchange({ options })).toMatchObject({
    id: 7,
    asked: ["10.1.0.0"],
    subnet: { ip: "10.1.0.0", scopePrefixLength: 16, sourcePrefixLength: 24 },
  });
  for (const question of [
    { type: "NS", name: zone.name },
    { type: "A", name: `nowhere.${zone.name}` },
  ] as const) {
    const { subnet } = exchange({ options }, { questions: [question] });
    expect(subnet).toMatchObject({ scopePrefixLength: 0 });
  }
});

test("a resolver that hides its caller gets the answer for its own address", () => {
  expect(exchange({ options: [{ code: 8, ip: "0.0.0.0", sourcePrefixLength: 0 }] })).toMatchObject({
    asked: ["192.0.2.1"],
    subnet: { scopePrefixLength: 0 },
  });
});

test.each([
  ["an unknown family", [0, 9, 8, 0, 10]],
  ["too long a prefix", [0, 1, 255, 0, 10, 1, 0, 0]],
  ["too few bytes", [0, 1, 24, 0, 10]],
  ["bits beyond its prefix", [0, 1, 7, 0, 11]],
])("a client subnet with %s is a format error", (_, bytes) => {
  const options = [{ code: 8, ip: undefined, data: Buffer.from(bytes) } as const];
  expect(exchange({ options })).toMatchObject({ rcode: "FORMERR", asked: [] });
});

test("other versions of EDNS, opcodes and classes are refused by their own codes", () => {
  const refused = { answers: [], flag_aa: false };
  const badVersion = { rcode: "NOERROR", echo: { extendedRcode: 1, ednsVersion: 0 } };
  expect(exchange({ ednsVersion: 1 })).toMatchObject({ ...refused, ...badVersion });
  const update = { opcode: "UPDATE", rcode: "NOTIMP" };
  expect(exchange({}, { flags: 5 << 11 })).toMatchObject({ ...refused, ...update });
  const questions = [{ type: "TXT", name: zone.name, class: "CH" } as const];
  expect(exchange({}, { questions })).toMatchObject({ ...refused, rcode: "REFUSED" });
});

test("a datagram from port 0 does not end the server", async () => {
  // No ordinary socket sends from port 0, so the test hands the datagram to the server's socket.
  using bind = vi.spyOn(Socket.prototype, "bind");
  using _server = await serveNames({ host: "127.0.0.1", port: 0 }, (question) => {
    return { reply: answerTo(question, "apac", undefined, zone), scopeBits: 0 };
  });
  const socket = bind.mock.contexts[0] as Socket;
  const query = encode({ questions: [{ type: "A", name: zone.name }] });
  expect(socket.emit("message", query, { address: "127.0.0.1", port: 0 })).toBe(true);
});

test("a resolver gets answers by datagram and by stream, whatever others send", async () => {
  const places = fleetOf(three);
  using server = await serveNames({ host: "127.0.0.1", port: 0 }, (question) => {
    return { reply: answerTo(question, "us-west", places, zone), scopeBits: 0 };
  });
  const { host, port } = server.address;
  const resolver = new Resolver();
  resolver.setServers([`${host}:${port}`]);
  expect(await resolver.resolve4(zone.name)).toEqual(["10.3.0.1", "10.3.0.2", "10.3.0.3"]);
  // The response is too large for a datagram, so the client retries over TCP.
  expect(await resolver.resolveSrv(`_meridian._tcp.${zone.name}`)).toHaveLength(6);
  await expect(resolver.resolve4("example.org")).rejects.toThrow("EREFUSED");
  const socket = connect(port, host);
  const chunks: Buffer[] = [];
  socket.on("data", (chunk) => chunks.push(chunk));
  const question = streamEncode({ id: 9, questions: [{ type: "A", name: zone.name }] });
  // Send the query in two pieces, followed by garbage.
  socket.write(question.subarray(0, 5));
  socket.write(Buffer.concat([question.subarray(5), Buffer.from([0, 1, 0xff])]));
  await new Promise((resolve) => socket.once("close", resolve));
  expect(streamDecode(Buffer.concat(chunks)).answers).toHaveLength(3);
  expect(await resolver.resolve4(`apac.${zone.name}`)).toHaveLength(3);
});
