import { expect, test } from "vitest";
import { JuteWriter } from "../../src/zookeeper/jute/writer.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import {
  aclAndStat,
  createRequest,
  dataAndStat,
  pathOnly,
  pathWatch,
  replyHeader,
  setAclRequest,
  setDataRequest,
} from "../../src/zookeeper/protocol/record.ts";
import type { Shape } from "../../src/zookeeper/jute/shape.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { bodyOf, RawClient, request } from "../support/raw-zookeeper.ts";

const acl = [{ permissions: 31, scheme: "world", id: "anyone" }];

// Kafka creates a node with null data, and treats it as corrupt if it reads back empty data.
test("no data and empty data are different things", async () => {
  const live = await openZookeeperDoors();
  const client = new RawClient(live.addresses);
  await client.greet();
  const ask = async <T>(type: number, shape: Shape<T>, value: T) => {
    const to = new JuteWriter();
    shape.write(to, value);
    client.send(request(1, type, to.packet().subarray(4)));
    const answer = await client.packet();
    if (answer === undefined) throw new Error("the door ended the connection");
    expect(replyHeader.read(answer).error).toBe(0);
    return answer;
  };
  const read = async (path: string) => {
    const { data } = dataAndStat.read(await ask(opcode.getData, pathWatch, { path, watch: false }));
    return data;
  };
  const empty = new Uint8Array(0);
  await ask(opcode.create, createRequest, { path: "/none", data: undefined, acl, flags: 0 });
  await ask(opcode.create, createRequest, { path: "/empty", data: empty, acl, flags: 0 });
  expect(await read("/none")).toBeUndefined();
  expect(await read("/empty")).toHaveLength(0);
  expect(aclAndStat.read(await ask(opcode.getAcl, pathOnly, { path: "/none" })).acl).toEqual(acl);
  await ask(opcode.setData, setDataRequest, { path: "/none", data: empty, version: -1 });
  expect(await read("/none")).toHaveLength(0);
  await ask(opcode.setData, setDataRequest, { path: "/empty", data: undefined, version: -1 });
  await ask(opcode.setAcl, setAclRequest, { path: "/empty", acl, version: -1 });
  expect(await read("/empty")).toBeUndefined();
  // Members without the `null-data` ability mark null data with an entry in the node's ACL.
  const entries = [...acl, { permissions: 0, scheme: "zookeeper", id: "no-data" }];
  await live.node.execute({ create: { path: "/regions/us-west/marked", access: { entries } } });
  expect(await read("/marked")).toBeUndefined();
  expect(aclAndStat.read(await ask(opcode.getAcl, pathOnly, { path: "/marked" })).acl).toEqual(acl);
  await ask(opcode.setData, setDataRequest, { path: "/marked", data: empty, version: -1 });
  expect(await read("/marked")).toHaveLength(0);
  client.close();
  await live.close();
});

test("an ACL with every bit set comes back as it was given", async () => {
  const client = new RawClient((await openZookeeperDoors()).addresses);
  await client.greet();
  const given = { path: "/all", data: undefined, acl: [{ ...acl[0]!, permissions: -1 }], flags: 0 };
  const made = await client.call(opcode.create, bodyOf(createRequest, given));
  expect(made?.error).toBe(0);
  const { body } = (await client.call(opcode.getAcl, bodyOf(pathOnly, given)))!;
  expect([body.int(), body.int()]).toEqual([1, -1]);
  client.close();
});
