/** Each row of `opcodeRules` is held against the requests that its translation sends. */
import { type CallRule, ruleOfRequest } from "@meridian/transport";
import { Consistency, type Encodable, type IRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { JuteReader } from "../../src/zookeeper/jute/reader.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import * as records from "../../src/zookeeper/protocol/record.ts";
import { RootedPaths } from "../../src/zookeeper/rooted-paths.ts";
import type { Translator } from "../../src/zookeeper/translation/plan.ts";
import {
  needsQuorum,
  opcodeRules,
  type RequestName,
  ruleOfOpcode,
} from "../../src/zookeeper/translation/table.ts";
import { bodyOf, creation } from "../support/raw-zookeeper.ts";

const path = "/a";
const acl = [{ permissions: 31, scheme: "world", id: "anyone" }];
const pathOnly = bodyOf(records.pathOnly, { path });
const pathWatch = bodyOf(records.pathWatch, { path, watch: false });
const pathVersion = bodyOf(records.pathVersion, { path, version: -1 });
const ofWatches = bodyOf(records.watchesRequest, { path, type: 3 });
const watches = { relativeZxid: 1, data: [path], exist: [], child: [] };
const setWatches = bodyOf(records.setWatchesRequest, watches);

function parts(type: number, body: Buffer): Buffer {
  const first = bodyOf(records.partHeader, { type, isLast: false, error: -1 });
  const last = bodyOf(records.partHeader, { type: -1, isLast: true, error: -1 });
  return Buffer.concat([first, body, last]);
}

/** The arguments of each request, or undefined if no translation sends anything for it. */
const samples: Readonly<Record<RequestName, Buffer | undefined>> = {
  create: creation(path),
  create2: creation(path),
  createContainer: creation(path, 4),
  createTtl: bodyOf(records.createTtlRequest, { path, data: undefined, acl, flags: 5, ttlMs: 1 }),
  delete: pathVersion,
  setData: bodyOf(records.setDataRequest, { path, data: undefined, version: -1 }),
  setAcl: bodyOf(records.setAclRequest, { path, acl, version: -1 }),
  multi: parts(opcode.delete, pathVersion),
  exists: pathWatch,
  getData: pathWatch,
  getAcl: pathOnly,
  getChildren: pathWatch,
  getChildren2: pathWatch,
  multiRead: parts(opcode.getData, pathWatch),
  getAllChildrenNumber: pathOnly,
  sync: pathOnly,
  setWatches,
  setWatches2: Buffer.concat([
    setWatches,
    bodyOf(records.lastingWatches, { persistent: [], recursive: [] }),
  ]),
  addWatch: bodyOf(records.addWatchRequest, { path, mode: 0 }),
  checkWatches: ofWatches,
  removeWatches: ofWatches,
  getEphemerals: pathOnly,
  ping: Buffer.alloc(0),
  reconfig: undefined,
  closeSession: undefined,
  auth: undefined,
  sasl: undefined,
  whoAmI: undefined,
  check: undefined,
};

/** A session that refuses nothing. */
const translator = {
  paths: new RootedPaths("/root"),
  system: { refuse: () => 0 },
  watches: { add: () => ({ id: 1, watch: { path } }) },
  identities: { listOf: () => ({ entries: acl }) },
  arrivalOf: () => 0,
  indexOf: () => 1,
} as unknown as Translator;

function ruleOf(request: Encodable<IRequest>): CallRule {
  const { effect, proof, resend } = ruleOfRequest(request)!;
  return {
    effect,
    resend,
    proof: request.consistency === Consistency.EVENTUAL ? "position" : proof,
  };
}

const names = Object.keys(opcodeRules) as readonly RequestName[];

test.each(names.filter((name) => samples[name]))("%s sends what its row says", (name) => {
  const { effect, proof, resend, translate } = ruleOfOpcode(opcode[name]);
  const plan = translate?.(new JuteReader(samples[name]!), translator);
  expect(plan?.requests.map(ruleOf)).toEqual([{ effect, proof, resend }]);
});

test("a read-only server rejects the requests that ZooKeeper's does", () => {
  expect(names.filter((name) => needsQuorum(opcodeRules[name])).join(" ")).toBe(
    "create create2 createContainer createTtl delete setData setAcl multi reconfig " +
      "closeSession sync",
  );
});

test("a table that lacks an opcode does not compile", () => {
  const { whoAmI: _whoAmI, ...others } = opcodeRules;
  // @ts-expect-error -- `whoAmI` has no row
  const incomplete: typeof opcodeRules = others;
  expect(incomplete).not.toEqual(opcodeRules);
});
