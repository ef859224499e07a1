import type { GroupMember } from "@meridian/replica";
import { OtherClusters, systemClock } from "@meridian/serving";
import { openChannel, serve } from "@meridian/transport";
import type { EtcdDoorOptions } from "../../../src/etcd/door.ts";
import type { TunnelShare } from "../../../src/etcd/forwarding/call-tunnel.ts";
import { ForwardingService } from "../../../src/etcd/forwarding/forwarding-service.ts";
import { MirrorMember } from "../../../src/etcd/mirror/mirror-member.ts";
import { RelayHost } from "../../../src/etcd/forwarding/relay-host.ts";
import { Port } from "../../../src/etcd/server/port.ts";
import { nodeOf } from "./door-node.ts";

interface FarOptions extends Pick<EtcdDoorOptions, "root" | "storeId" | "security"> {
  readonly progressMs?: number;
  /** The name in the certificate of every client. */
  readonly certified?: string;
  /** The name of the door's node. */
  readonly node?: string;
  /** A member of the door's region, which mirrors the root. */
  readonly mirror?: GroupMember;
}

/** Opens a door in another region than all but the first of the members that serve its calls. */
export async function openFarDoor(members: readonly GroupMember[], options: FarOptions) {
  const { root, progressMs = 600_000, certified, security } = options;
  const [{ mirror }, { tree }] = [options, members[0]!];
  const parts = { clock: systemClock };
  // A member judges its host's deadlines, so both need the same clock.
  const hosts = members.map((member) => {
    return new RelayHost({ ...nodeOf(member), ...parts, clock: member.clock, random: Math.random });
  });
  const servers = await Promise.all(
    hosts.map((host) => {
      return serve({ listen: "127.0.0.1:0", peers: new Map(), relay: (it) => host.accept(it) });
    }),
  );
  const topology = servers.map(({ address }, at) => {
    const place = { node: `global-${at}`, cluster: "global", region: at === 0 ? "eu" : "us" };
    return { ...place, group: "", role: "global-voter" as const, address, addressFrom: {} };
  });
  const channels = new Map(servers.map(({ address }) => [address, openChannel(address)]));
  const channelTo = (address: string) => channels.get(address)!;
  const received = { bytes: 0 };
  const connectionTo = (address: string) => {
    const relay: ReturnType<typeof channelTo>["relay"] = (handler) => {
      const onFrame: typeof handler.onFrame = (frame, bytes = 0) => {
        received.bytes += bytes;
        handler.onFrame(frame);
      };
      return channelTo(address).relay({ ...handler, onFrame });
    };
    return { channel: { relay }, release: () => undefined };
  };
  const place = { node: options.node ?? "eu-1", region: "eu" };
  const ways = { topology: () => topology, channelTo, random: Math.random };
  const others = new OtherClusters({ ...place, ...parts, ...ways });
  const port = new Port(
    systemClock,
    (it) => {
      way.adopt(certified === undefined ? it : { ...it, client: { ...it.client, certified } });
    },
    security,
  );
  const number = await port.listen("127.0.0.1", 0);
  const address = `127.0.0.1:${number}`;
  const time = { aheadMs: 0 };
  const way = new ForwardingService({
    ...parts,
    clock: { ...systemClock, nowMs: () => systemClock.nowMs() + time.aheadMs },
    node: { place, others, tree, ageMs: (name: string) => mirror?.ageMs(name) ?? 0 } as never,
    pipeline: nodeOf(members[0]!).pipeline,
    root,
    storeId: options.storeId,
    group: () => "global",
    progressMs,
    url: `${security ? "https" : "http"}://${address}`,
    connectionTo,
    ...(mirror && {
      mirror: (share: TunnelShare) => {
        const own = { ...nodeOf(mirror), ...parts, clock: mirror.clock, random: Math.random };
        return new MirrorMember({ ...own, root, progressMs }, "global", share);
      },
    }),
  });
  const close = async (): Promise<void> => {
    way.close();
    others.close();
    for (const host of hosts) host.close();
    for (const channel of channels.values()) channel.close();
    await Promise.all([port.close(), ...servers.map((server) => server.close())]);
  };
  return { address, number, way, hosts, servers, received, time, close };
}
