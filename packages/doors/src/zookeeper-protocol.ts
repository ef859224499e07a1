/** ZooKeeper's encoding, opcodes and records, which the door shares with `@meridian/connectors`. */
export { isNullDataMark, nullData } from "@meridian/tree";
export { JuteReader } from "./zookeeper/jute/reader.ts";
export type { Shape } from "./zookeeper/jute/shape.ts";
export { JuteWriter } from "./zookeeper/jute/writer.ts";
export { PacketReader } from "./zookeeper/packet-reader.ts";
export { errorCode } from "./zookeeper/protocol/error-code.ts";
export { opcode, xid } from "./zookeeper/protocol/opcode.ts";
export {
  type Access,
  aclAndStat,
  addWatchRequest,
  authRequest,
  createRequest,
  errorOnly,
  names,
  nothing,
  partHeader,
  pathOnly,
  pathVersion,
  pathWatch,
  replyHeader,
  requestHeader,
  setAclRequest,
  setDataRequest,
  watchEvent,
} from "./zookeeper/protocol/record.ts";
export { RootedPaths } from "./zookeeper/rooted-paths.ts";
