import { Resolver } from "node:dns/promises";
import { connect } from "node:net";

import type { FleetStatus } from "@meridian/admin";
import { decode, encode, streamDecode, streamEncode, type Packet } from "dns-packet";
import { expect, test } from "vitest";

import { answerTo, type DnsReply } from "../src/dns/answer.ts";
import { replyTo } from "../src/dns/message.ts";
import { networksOf } from "../src/dns/networks.ts";
import { nearestPlaces, placesOf, type Places } from "../src/dns/places.ts";
import { serveNames } from "../src/dns/server.ts";

const zone = { name: "meridian.example", ttlSeconds: 5 };

/** What a test says of a region; its nodes are 10.N.0.1 to 10.N.0.3. */
interface RegionStory {
  readonly isLed?: boolean;
  readonly partitionState?: string;
  readonly answers?: boolean;
  readonly host?: string;
  /** Round trips that its leader has measured. */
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

function ask(name: string, type: "A" | "SRV" | "TXT", caller: string, places: Places): DnsReply {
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
  // One that can only read comes last, even at home.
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
  // The region is down, so its name leads to the one that is nearest to it.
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
  expect(networks.find("10.1.2.3")).toMatchObject({ region: "apac", prefix: 16 });
  expect(networks.find("10.2.2.3")).toMatchObject({ region: "us-west", prefix: 8 });
  expect(networks.find("2001:db8::1")).toMatchObject({ region: "eu-west", prefix: 32 });
  expect(networks.find("192.0.2.1")).toBeUndefined();
  for (const word of ["10.0.0.0=apac", "10.0.0.0/33=apac", "10.0.0.0/8=", "host/8=apac"]) {
    expect(() => networksOf([word])).toThrow(`found "${word}"`);
  }
});

test("a resolver that tells the network of its caller gets the answer for that one", () => {
  const query: Packet = {
    id: 7,
    type: "query",
    questions: [{ type: "TXT", name: zone.name }],
    additionals: [
      {
        type: "OPT",
        name: ".",
        udpPayloadSize: 4_096,
        extendedRcode: 0,
        ednsVersion: 0,
        flags: 0,
        flag_do: false,
        options: [{ code: 8, ip: "10.1.0.0", sourcePrefixLength: 24 }],
      },
    ],
  };
  const asked: string[] = [];
  const asSent = decode(encode(query));
  const reply = replyTo(asSent, "192.0.2.1", (question, address) => {
    asked.push(address);
    return { reply: answerTo(question, "apac", fleetOf(three), zone), prefix: 16 };
  });
  const { additionals = [], id } = decode(encode(reply.packet));
  const [extension] = additionals;
  expect([asked, id]).toEqual([["10.1.0.0"], 7]);
  expect(extension?.type === "OPT" && extension.options[0]).toMatchObject({
    scopePrefixLength: 16,
    sourcePrefixLength: 24,
  });
});

test("a resolver gets answers by datagram and by stream, whatever others send", async () => {
  const places = fleetOf(three);
  using server = await serveNames({ host: "127.0.0.1", port: 0 }, (question) => {
    return { reply: answerTo(question, "us-west", places, zone), prefix: 0 };
  });
  const { host, port } = server.address;
  const resolver = new Resolver();
  resolver.setServers([`${host}:${port}`]);
  expect(await resolver.resolve4(zone.name)).toEqual(["10.3.0.1", "10.3.0.2", "10.3.0.3"]);
  // Too much for a datagram: it asks again by a stream.
  expect(await resolver.resolveSrv(`_meridian._tcp.${zone.name}`)).toHaveLength(6);
  await expect(resolver.resolve4("example.org")).rejects.toThrow("EREFUSED");
  const socket = connect(port, host);
  const chunks: Buffer[] = [];
  socket.on("data", (chunk) => chunks.push(chunk));
  const question = streamEncode({ id: 9, questions: [{ type: "A", name: zone.name }] });
  // In two pieces, with nonsense behind.
  socket.write(question.subarray(0, 5));
  socket.write(Buffer.concat([question.subarray(5), Buffer.from([0, 1, 0xff])]));
  await new Promise((resolve) => socket.once("close", resolve));
  expect(streamDecode(Buffer.concat(chunks)).answers).toHaveLength(3);
  expect(await resolver.resolve4(`apac.${zone.name}`)).toHaveLength(3);
});
