/** Each column of `requestRules` is held against what a cluster does with such a request. */
import { sessionString } from "@meridian/serving";
import { zones } from "@meridian/serving/harness";
import { type RequestKind, requestRules } from "@meridian/transport";
import {
  Consistency,
  type Encodable,
  errorCodeName,
  type IRequest,
  type IResponse,
  SessionStep,
} from "@meridian/wire";
import { describe, expect, test } from "vitest";
import { GroupMember } from "../../src/index.ts";
import { Scene } from "../harness/index.ts";
import { plainCall } from "../harness/plain-call.ts";

const plan = { cluster: "us-west", voters: 3 };
const path = "/regions/us-west/a";
const sessionText = sessionString(new Uint8Array(24).fill(7), path);
const secret = new Uint8Array(16).fill(1);

const samples: { readonly [Kind in RequestKind]: Encodable<IRequest>[Kind] } = {
  create: { path: `${path}-new` },
  set: { path, version: -1 },
  delete: { path, version: -1 },
  multi: { operations: [{ set: { path, version: -1 } }] },
  setAccess: {
    path,
    version: -1,
    access: { entries: [{ scheme: "world", id: "anyone", permissions: 31 }] },
  },
  addition: { path: `${path}-count`, amount: 1 },
  claimWrite: { id: "a", region: "us-west", after: { cluster: "us-west", incarnation: 1 } },
  addBranch: { cluster: "us-west" },
  get: { path },
  exists: { path },
  children: { path },
  sync: { path },
  getAccess: { path },
  descendants: { path },
  multiRead: { parts: [{ path }] },
  losses: { path: "/" },
  receipts: {},
  zoneDigest: { path },
  fitZones: { table: zones },
  leaseZones: { region: "us-west" },
  recall: { key: "k" },
  watch: { path, kind: 1 },
  unwatch: { watch: 99 },
  ping: {},
  ephemerals: { prefix: "/" },
  readRate: {},
  moveZone: { prefix: path, to: "us-west" },
  changeRegion: { region: "eu" },
  keepSessions: { open: true, sessions: [{ sessionId: 9, secret, timeoutMs: 60_000 }] },
  sessionCall: { path, step: SessionStep.OPEN, timeoutMs: 60_000 },
};

/** These are served by the cluster that owns the zone table, which a lone region lacks. */
const ofPlatform: ReadonlySet<string> = new Set(["moveZone", "changeRegion"]);
const rows = Object.entries(requestRules)
  .filter(([kind]) => !ofPlatform.has(kind))
  .map(([kind, rule]) => ({ kind: kind as RequestKind, ...rule }));

/** A cluster, and a way to send a row's sample to its leader as the row's carrier would. */
async function stage({ kind, carrier, resend }: (typeof rows)[number]) {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, {
    make: (options) => {
      const member = new GroupMember({ ...options, operate: scene.operate(options.place.node) });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = await group.led();
  await plainCall(scene, { create: { path } }, { at: leader });
  const responses = new Map<number, IResponse>();
  scene.join("client");
  const stream = scene.network.openChannel("client", leader.place.node).session({
    onFrame: (frame) => frame.responses.forEach((it) => responses.set(it.id, it)),
    onClose: () => undefined,
  });
  stream.send({
    hello: { knowsGroups: true, sessionId: 7, secret, create: true, timeoutMs: 60_000 },
  });
  await scene.run(1_000);
  const sample = { [kind]: samples[kind], deadlineMs: 5_000 };
  /** The name of the answer's error, "" for a success, or "no answer". */
  const send = async (more: Encodable<IRequest> = {}): Promise<string> => {
    const request = { ...sample, ...more };
    if (carrier === "execute" || carrier === "forward") {
      const session = kind === "sessionCall" ? sessionText : "";
      const call = { at: leader, identities: ["super:node"], requestId: "once", session };
      return (await plainCall(scene, request, call)).code;
    }
    // Every copy of a write has the same sequence number, and none is acknowledged.
    const id = responses.size + 1;
    stream.send({ requests: [{ ...request, id, sequence: resend === "once-proved" ? 1 : 0 }] });
    await scene.run(6_000);
    const response = responses.get(id);
    if (response === undefined) return "no answer";
    return response.error ? errorCodeName(response.error.code) : "";
  };
  return { scene, leader, send };
}

describe.each(rows)("$kind", (row) => {
  test(`has the effect "${row.effect}", and a second copy changes nothing`, async () => {
    const { leader, send } = await stage(row);
    const { tree } = leader;
    const state = () =>
      structuredClone([path, `${path}-new`, `${path}-count`].map((it) => tree.stat(it)));
    const before = tree.appliedIndex;
    expect(await send()).toBe("");
    const entries = tree.appliedIndex - before;
    expect(row.effect === "steps" ? Math.sign(entries) : entries).toBe(
      row.effect === "none" ? 0 : 1,
    );
    const once = state();
    expect(await send()).toBe("");
    expect(state()).toEqual(once);
  });

  test(`is answered only with the proof "${row.proof}"`, async () => {
    const { scene, leader, send } = await stage(row);
    // The leader does not know yet that it is cut off.
    scene.isolate(leader.place.node);
    scene.link(["client"], [leader.place.node], { cut: false });
    scene.link([leader.place.node], ["client"], { cut: false });
    const refusals = ["REGION_UNAVAILABLE", "NOT_LEADER", "UNKNOWN", "no answer"];
    expect(row.proof === "none" ? [""] : refusals).toContain(await send());
  });
});

const ofTree = ["get", "exists", "children", "getAccess", "descendants", "multiRead"];

test.each(rows.filter(({ kind }) => ofTree.includes(kind)))(
  "a weaker $kind is refused without the caller's position",
  async (row) => {
    const { leader, send } = await stage(row);
    const after = [{ cluster: "us-west", incarnation: leader.incarnation, index: 1_000 }];
    expect(await send({ consistency: Consistency.EVENTUAL, after })).toBe("CAUSALITY_LOST");
  },
);
