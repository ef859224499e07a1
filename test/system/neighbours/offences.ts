import { sharedOffences } from "./shared-offences.ts";
import { etcdOffences } from "./etcd-offences.ts";
import { nativeOffences } from "./native-offences.ts";
import type { Offences } from "./offence.ts";
import { zookeeperOffences } from "./zookeeper-offences.ts";

export const offences: Offences = {
  ...sharedOffences,
  ...etcdOffences,
  ...zookeeperOffences,
  ...nativeOffences,
};
