import { livePlatform, RawClient } from "@meridian/doors/harness";
import { bodyOf, creation } from "@meridian/doors/simulation";
import {
  createRequest,
  errorCode,
  opcode,
  pathOnly,
  pathVersion,
  setAclRequest,
} from "@meridian/doors/zookeeper-protocol";
import { expect, onTestFinished, test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

test("a migrated znode numbers its children, and is deleted, like any other", async () => {
  const platform = await livePlatform();
  await platform.setZones();
  const client = new RawClient(await platform.door("us", "/regions/us"));
  onTestFinished(() => client.close());
  await client.greet();
  const call = async (type: number, body: Buffer) => (await client.call(type, body))!;
  const aclOf = (permissions: number) => [{ permissions, scheme: "world", id: "anyone" }];
  const create = (path: string, text: string, flags: number) => {
    const node = { path, data: Buffer.from(text), acl: aclOf(31), flags };
    return call(opcode.create, bodyOf(createRequest, node));
  };
  const remove = (path: string) => call(opcode.delete, bodyOf(pathVersion, { path, version: -1 }));
  const use = async (path: string) => {
    const child = pathOnly.read((await create(`${path}/job-`, "", 2)).body).path;
    await remove(child);
    await call(opcode.setAcl, bodyOf(setAclRequest, { path, acl: aclOf(1), version: -1 }));
    return { number: Number(child.slice(-10)), deletion: (await remove(path)).error };
  };
  for (const path of ["/plain", "/migrated"]) await call(opcode.create, creation(path));
  await create("/migrated/%migration", '{"format":1,"source":"zookeeper://old/jobs"}', 0);
  const right = { number: 0, deletion: 0 };
  expect(await use("/plain")).toEqual(right);
  expectKnownIssue("A migration's record shows at a ZooKeeper door", await use("/migrated"), {
    right,
    wrong: { number: 1, deletion: errorCode.noAuth },
  });
});
