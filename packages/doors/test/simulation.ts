/** What the simulator needs, exported as `@meridian/doors/simulation`. It loads no Vitest. */
export { ForwardingService } from "../src/etcd/forwarding/forwarding-service.ts";
export { MirrorMember } from "../src/etcd/mirror/mirror-member.ts";
export { EtcdError, StatusCode } from "../src/etcd/protocol/status.ts";
export { Encoded, type Handlers, type StreamListener } from "../src/etcd/server/call.ts";
export { EtcdService } from "../src/etcd/service.ts";
export {
  connectRequest,
  type ConnectResponse,
  connectResponse,
  dataAndStat,
  statOnly,
} from "../src/zookeeper/protocol/record.ts";
export { callerAt, nodeOf } from "./etcd/support/door-node.ts";
export { bodyOf, creation, request } from "./support/raw-zookeeper.ts";
