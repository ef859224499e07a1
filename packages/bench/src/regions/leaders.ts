import { openChannel } from "@meridian/transport";

import { methods, moveLeaderRequest, statusOf } from "../peers/etcd-messages.ts";
import { askEtcd } from "../peers/etcd.ts";
import { askZookeeper, stateOf } from "../peers/four-letter-word.ts";
import type { Protocol } from "./caller.ts";

/** Asks whether the site of the first voter leads. In etcd, it also moves the lead there. */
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
  async meridian(voters) {
    const hosts = voters.map((address) => address.split(":")[0]);
    for (const address of voters.filter((_, at) => hosts[at] === hosts[0])) {
      const channel = openChannel(address);
      const { state } = await channel.status({ deadlineMs: 2_000 }).finally(() => channel.close());
      if (state === "leader") return true;
    }
    return false;
  },
};
