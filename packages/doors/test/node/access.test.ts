import { Consistency, type Encodable, errorCodeName, type IRequest } from "@meridian/wire";
import { WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";
import { home, opened, startedNode } from "../support/own-node-scene.ts";

const consistency = Consistency.REGIONAL;
const digest = { permissions: 31, scheme: "digest", id: "anna:secret" };
const everybody = { permissions: 1, scheme: "world", id: "anyone" };

/** Opens two sessions, one of them authenticated as Anna. */
async function sessions() {
  const { scene, node } = await startedNode();
  const [anna, bert] = [opened(node, ["digest:anna:secret"]), opened(node)];
  let id = 0;
  let sequence = 0;
  for (const [at, { stream }] of [anna, bert].entries()) {
    const hello = {
      knowsGroups: true,
      sessionId: at + 1,
      secret: Buffer.alloc(16, at),
      timeoutMs: 60_000,
    };
    stream.send({ hello: { ...hello, create: true } });
  }
  const asked = async (who: typeof anna, request: Encodable<IRequest>) => {
    id += 1;
    sequence += 1;
    const own = id;
    const isWrite = (request.create ?? request.set ?? request.setAccess) !== undefined;
    who.stream.send({ requests: [{ ...request, id: own, sequence: isWrite ? sequence : 0 }] });
    const found = () => who.responses().find((response) => response.id === own);
    await scene.until(`request ${own} is answered`, () => found() !== undefined);
    const answer = found();
    if (answer === undefined) throw new Error("it was answered");
    return { answer, code: answer.error === undefined ? "" : errorCodeName(answer.error.code) };
  };
  return { anna, bert, asked };
}

test("only those whom a list permits read data, names and the list", async () => {
  const { anna, bert, asked } = await sessions();
  const path = `${home}/a`;
  const create = { path, data: Buffer.from("secret"), access: { entries: [digest] } };
  expect((await asked(anna, { create })).code).toBe("");
  for (const read of [{ get: { path } }, { children: { path } }, { getAccess: { path } }]) {
    expect((await asked(anna, { ...read, consistency })).code).toBe("");
    expect((await asked(bert, { ...read, consistency })).code).toBe("PERMISSION_DENIED");
  }
  expect((await asked(bert, { exists: { path }, consistency })).code).toBe("");
  const withData = { path: home, withData: true };
  const dataFor = async (who: typeof anna) => {
    const { answer } = await asked(who, { children: withData, consistency });
    return Buffer.from(answer.children?.children[0]?.data ?? []).toString();
  };
  expect(await dataFor(anna)).toBe("secret");
  expect(await dataFor(bert)).toBe("");
});

test("readers of a list see who may do what, but no proofs", async () => {
  const { anna, bert, asked } = await sessions();
  const path = `${home}/a`;
  await asked(anna, { create: { path, access: { entries: [digest, everybody] } } });
  const listFor = async (who: typeof anna) => {
    const { answer } = await asked(who, { getAccess: { path }, consistency });
    return answer.access?.access?.entries;
  };
  expect(await listFor(anna)).toEqual([digest, everybody]);
  expect(await listFor(bert)).toEqual([{ ...digest, id: "anna:x" }, everybody]);
});

test("watches hear nothing of a new list, nor of a node that they may not read", async () => {
  const { anna, bert, asked } = await sessions();
  const path = `${home}/a`;
  await asked(anna, { create: { path } });
  const kind = WatchKind.PERSISTENT_RECURSIVE;
  await asked(bert, { watch: { path: home, kind, withData: true } });
  await asked(anna, { watch: { path: home, kind, withData: true } });
  await asked(anna, { setAccess: { path, access: { entries: [digest] }, version: 0 } });
  await asked(anna, { set: { path, data: Buffer.from("secret"), version: 0 } });
  await asked(bert, { ping: {} });
  const heardBy = ({ frames }: typeof anna) => {
    const events = frames.flatMap((frame) => frame.events.flatMap((told) => told.events));
    return events.map(({ data }) => Buffer.from(data).toString());
  };
  expect([heardBy(anna), heardBy(bert)]).toEqual([["secret"], []]);
});
