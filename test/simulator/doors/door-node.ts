import { type forwardedAccess, withDetours, withRecipes, withRouting } from "@meridian/calls";
import {
  EtcdDoor,
  mirrorTest,
  OwnNode,
  RelayHost,
  ZookeeperDoor,
  type ZookeeperDoorOptions,
} from "@meridian/doors";
import {
  EtcdService,
  ForwardingService,
  type Handlers,
  MirrorMember,
  nodeOf,
} from "@meridian/doors/simulation";
import { electionTiming, GlobalMember, type GroupRank } from "@meridian/global";
import { RegionalMember } from "@meridian/region";
import type { GroupMember, GroupMemberOptions } from "@meridian/replica";
import type { Part, Scene } from "@meridian/replica/harness";
import { platformOf } from "@meridian/server/harness";
import { type OpenFollow, silentLog } from "@meridian/serving";
import { type Channel, type Services } from "@meridian/transport";

/** The sites of the global tier, by rank. */
export const sites = ["primary", "secondary", "third"];
/** The roots of the two doors. */
export const roots = { etcd: "/global/etcd", zookeeper: "/global" };

/** A member with a router and doors, wired as in a server, but without ports. */
export class DoorNode implements Part {
  readonly member: GroupMember;
  /** The means by which the node forwards calls. */
  readonly links: Parameters<typeof forwardedAccess>[1];
  readonly #scene: Scene;
  readonly #tier: Part;
  readonly #services: Services;
  readonly #channels = new Map<string, Channel>();
  readonly #onLine: (address: string) => void;

  /** `onLine` is called with each address to which the node forwards for a client. */
  constructor(scene: Scene, given: GroupMemberOptions, onLine: (address: string) => void) {
    this.#scene = scene;
    this.#onLine = onLine;
    const operate = (address: string) => this.#channel(given.place.node, address);
    const follow =
      (address: string): OpenFollow =>
      (handler) =>
        operate(address).follow(handler);
    const options = { ...given, operate, follow, hasDetours: true };
    const rank = sites.indexOf(given.group) as GroupRank;
    this.#tier =
      given.place.tier === "global"
        ? new GlobalMember({ ...options, timing: electionTiming(rank) })
        : new RegionalMember(options);
    this.member = this.#tier.member;
    const { others, sessions, clock } = this.member;
    const links = {
      others,
      clock,
      topology: () => this.member.topology,
      connectionTo: this.#connectionTo,
    };
    this.links = { ...links, randomBytes: this.#randomBytes };
    const routed = withRouting(this.#tier.services(), sessions, links);
    // The network in memory carries no recipes, so the node routes each of their steps.
    const means = { node: sessions.member, clock, log: given.log };
    const served = withRecipes(routed, { ...means, randomBytes: this.#randomBytes });
    const host = given.role.endsWith("voter") ? new RelayHost(this.#etcdNode) : undefined;
    this.#services = {
      ...withDetours(served, sessions.member, links),
      ...(host && { relay: (stream) => host.accept(stream) }),
    };
  }

  services(): Services {
    return this.#services;
  }

  stop(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#tier.stop();
  }

  openEtcd(root = roots.etcd): Handlers {
    const parts = { ...this.#etcdNode, root, progressMs: 600_000 };
    const { tier, node } = this.member.place;
    if (tier === "global") return new EtcdService(parts, parts).handlers;
    return new ForwardingService({
      ...parts,
      url: `http://${node}`,
      group: () => "global",
      connectionTo: this.#connectionTo,
      mirror: (share) => new MirrorMember(parts, "global", share),
    }).handlers;
  }

  /** Opens the door of a store. With an id, it follows the moves of that recorded store. */
  openEtcdStore(root: string, storeId: string | undefined, port: number): EtcdDoor {
    const place = { root, host: this.member.place.node, port, storeId };
    return EtcdDoor.unbound({ ...this.#etcdNode, ...place, connectionTo: this.#connectionTo });
  }

  openZookeeper(
    log: ZookeeperDoorOptions["log"],
    root = roots.zookeeper,
    storeId?: string,
  ): ZookeeperDoor {
    const [{ member }, { random }] = [this, this.#scene];
    const links = { connectionTo: this.#connectionTo, isMirrored: mirrorTest(member, root) };
    return ZookeeperDoor.unbound({
      root,
      storeId,
      node: new OwnNode(this.#services.coordination!, member.place.region),
      platform: platformOf(root, member, silentLog as never, links),
      status: () => Promise.reject(new Error("no client sends a four-letter command")),
      runtime: { clock: member.clock, random },
      secretBytes: this.#randomBytes,
      admission: member.sessions.pipeline.admission,
      log,
    });
  }

  get #etcdNode() {
    const [{ member }, { random }] = [this, this.#scene];
    return { ...nodeOf(member), clock: member.clock, random };
  }

  readonly #randomBytes = (length: number): Uint8Array =>
    Uint8Array.from({ length }, () => this.#scene.random() * 256);

  readonly #connectionTo = (address: string) => {
    this.#onLine(address);
    return { channel: this.#channel(this.member.place.node, address), release: () => undefined };
  };

  #channel(from: string, to: string): Channel {
    const channel = this.#channels.get(to) ?? this.#scene.network.openChannel(from, to);
    this.#channels.set(to, channel);
    return channel;
  }
}
