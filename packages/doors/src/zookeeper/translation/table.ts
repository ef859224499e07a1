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
export type Translation = (from: JuteReader, translator: Translator) => Plan;

/** The translation of each supported request, by opcode. */
export const translations: ReadonlyMap<number, Translation> = new Map<number, Translation>([
  [opcode.create, create],
  [opcode.delete, remove],
  [opcode.exists, exists],
  [opcode.getData, getData],
  [opcode.setData, setData],
  [opcode.getAcl, getAcl],
  [opcode.setAcl, setAcl],
  [opcode.getChildren, getChildren],
  [opcode.sync, sync],
  [opcode.ping, () => ({ requests: [{ ping: {} }], reply: () => ({ error: 0 }) })],
  [opcode.getChildren2, getChildren2],
  [opcode.multi, multi],
  [opcode.create2, create2],
  // Respond like a server without `reconfigEnabled`. Operators use `meridian member` instead.
  [opcode.reconfig, () => answered({ error: errorCode.reconfigDisabled })],
  [opcode.checkWatches, checkWatches],
  [opcode.removeWatches, removeWatches],
  [opcode.createContainer, createContainer],
  [opcode.createTtl, createTtl],
  [opcode.multiRead, multiRead],
  [opcode.auth, auth],
  [opcode.sasl, sasl],
  [opcode.setWatches, setWatches],
  [opcode.getEphemerals, getEphemerals],
  [opcode.getAllChildrenNumber, getAllChildrenNumber],
  [opcode.whoAmI, whoAmI],
  [opcode.setWatches2, setWatches2],
  [opcode.addWatch, addWatch],
]);
