import { openChannel } from "@meridian/transport";

import { methods, moveLeaderRequest, statusOf } from "../peers/etcd-messages.ts";
import { askEtcd } from "../peers/etcd.ts";
import { askZookeeper, stateOf } from "../peers/four-letter-word.ts";
import type { Protocol } from "./caller.ts";

/** Asks whether the first of a cluster's voters leads. In etcd, it also moves the lead there. */
export const leads: Readonly<Record<Protocol, (voters: readonly string[]) => Promise<boolean>>> = {
  async zookeeper([first = ""]) {
    return stateOf(await askZookeeper(first, "srvr"))?.mode === "leader";
  },
  async etcd([first = "", ...others]) {
    const status = await askEtcd(first, methods.status, Buffer.alloc(0));
    if (status === undefined) return false;
    if (statusOf(status).leads) return true;
    // Only the leader accepts the request.
    const request = moveLeaderRequest(status);
    await Promise.all(others.map((address) => askEtcd(address, methods.moveLeader, request)));
    return false;
  },
  async meridian([first = ""]) {
    const channel = openChannel(first);
    try {
      return (await channel.status({ deadlineMs: 2_000 })).state === "leader";
    } finally {
      channel.close();
    }
  },
};
