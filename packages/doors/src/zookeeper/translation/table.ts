import type { CallRule } from "@meridian/transport";
import type { JuteReader } from "../jute/reader.ts";
import { errorCode } from "../protocol/error-code.ts";
import { opcode } from "../protocol/opcode.ts";
import {
  auth,
  sasl,
  getAcl,
  getAllChildrenNumber,
  getEphemerals,
  setAcl,
  whoAmI,
} from "./access.ts";
import { multi, multiRead } from "./multi.ts";
import { answered, type Plan, type Translator } from "./plan.ts";
import { exists, getChildren, getChildren2, getData, sync } from "./read.ts";
import { addWatch, checkWatches, removeWatches, setWatches, setWatches2 } from "./watch.ts";
import { create, create2, createContainer, createTtl, remove, setData } from "./write.ts";

/** Decodes a request's arguments and plans its execution. */
type Translation = (from: JuteReader, translator: Translator) => Plan;

/** What a ZooKeeper request is, and how it is served. */
export interface OpcodeRule extends CallRule {
  /** Undefined if the session serves the request itself, or the door does not implement it. */
  readonly translate: Translation | undefined;
  /** Whether the request starts only after all earlier ones have been answered. */
  readonly runsAlone?: true;
}

/** The name of a request's opcode. `error` occurs only in responses. */
export type RequestName = Exclude<keyof typeof opcode, "error">;

const write: CallRule = { effect: "entry", proof: "leader", resend: "once-proved" };
/** As in ZooKeeper, a read reflects what its session has seen, and may lag behind the leader. */
const read: CallRule = { effect: "none", proof: "position", resend: "freely" };
/** A request about the connection or the session itself. */
const local: CallRule = { effect: "none", proof: "none", resend: "freely" };

/** Every request of ZooKeeper's protocol. A new opcode does not compile until it has a row here. */
export const opcodeRules: Readonly<Record<RequestName, OpcodeRule>> = {
  create: { ...write, translate: create },
  create2: { ...write, translate: create2 },
  createContainer: { ...write, translate: createContainer },
  createTtl: { ...write, translate: createTtl },
  delete: { ...write, translate: remove },
  setData: { ...write, translate: setData },
  setAcl: { ...write, translate: setAcl },
  multi: { ...write, translate: multi },
  // Respond like a server without `reconfigEnabled`. Operators use `meridian member` instead.
  reconfig: { ...write, translate: () => answered({ error: errorCode.reconfigDisabled }) },
  // A session may have a branch at each of several clusters.
  closeSession: { effect: "steps", proof: "leader", resend: "freely", translate: undefined },

  exists: { ...read, translate: exists },
  getData: { ...read, translate: getData },
  getAcl: { ...read, translate: getAcl },
  getChildren: { ...read, translate: getChildren },
  getChildren2: { ...read, translate: getChildren2 },
  multiRead: { ...read, translate: multiRead },
  // A count visits a whole subtree. Behind a write, it would do so when that is applied, and not in
  // its store's turn.
  getAllChildrenNumber: { ...read, translate: getAllChildrenNumber, runsAlone: true },
  sync: { ...read, proof: "read-index", translate: sync },
  setWatches: { ...read, translate: setWatches },
  setWatches2: { ...read, translate: setWatches2 },
  checkWatches: { ...read, translate: checkWatches },
  removeWatches: { ...read, translate: removeWatches },

  addWatch: { ...local, translate: addWatch },
  getEphemerals: { ...local, translate: getEphemerals },
  ping: { ...local, translate: () => ({ requests: [{ ping: {} }], reply: () => ({ error: 0 }) }) },
  auth: { ...local, translate: auth },
  sasl: { ...local, resend: "never", translate: sasl },
  whoAmI: { ...local, translate: whoAmI },
  // Only a part of a multi.
  check: { ...local, translate: undefined },
};

const byNumber: ReadonlyMap<number | undefined, OpcodeRule> = new Map(
  Object.entries(opcodeRules).map(([name, rule]) => [opcode[name as RequestName], rule]),
);

const unknown: OpcodeRule = { ...local, translate: undefined };

/** The row of a request's type. A type that is unknown, or not read yet, has no translation. */
export function ruleOfOpcode(type: number | undefined): OpcodeRule {
  return byNumber.get(type) ?? unknown;
}

/** Whether a request's proof needs a quorum, so that a read-only server rejects it. */
export function needsQuorum({ proof }: CallRule): boolean {
  return proof === "leader" || proof === "read-index";
}
