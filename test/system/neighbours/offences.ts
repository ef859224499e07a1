import { commonOffences } from "./common-offences.ts";
import { etcdOffences } from "./etcd-offences.ts";
import { nativeOffences } from "./native-offences.ts";
import type { Offences } from "./offence.ts";
import { zookeeperOffences } from "./zookeeper-offences.ts";

export const offences: Offences = {
  ...commonOffences,
  ...etcdOffences,
  ...zookeeperOffences,
  ...nativeOffences,
};
