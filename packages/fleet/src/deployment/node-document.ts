import { isIP } from "node:net";
import { join } from "node:path";

import { parseAddress } from "@meridian/input";
import type { Member } from "@meridian/server/config";
import { clusterOf, tierOf } from "@meridian/server/topology";
import { isLoopback } from "@meridian/transport/address";
import ipaddr from "ipaddr.js";

import type { Fleet, FleetNode } from "./layout.ts";
import { filled, isMap, merged, settingsOf } from "./settings.ts";

/** Builds a node's configuration document. It has not been validated against the node's schema. */
export function nodeDocument(fleet: Fleet, node: FleetNode): object {
  const { name, region, role, group, address } = node;
  const all = filled(settingsOf(fleet.document, node), node);
  const { address: _, addressFrom: __, certificates = "off", plain, ...settings } = all;
  const tls = {
    authority: join(certificates, "ca.pem"),
    certificate: join(certificates, `${name}.pem`),
    key: join(certificates, `${name}.key`),
    ...(plain === undefined ? {} : { plain }),
  };
  const hasLogin = certificates !== "off" && settings["tls"] !== "off";
  const defaults = {
    node: name,
    region,
    role,
    ...(group === undefined ? {} : { group }),
    ...(settings["listen"] === undefined && listenerOf(node, hasLogin)),
    advertise: address,
    ...(role === "edge" ? {} : { dataLoss: "rejoin" }),
    tls: certificates === "off" ? "off" : tls,
    ...etcdAdvertisement(settings["doors"], address),
  };
  return { ...merged(defaults, settings), ...layoutOf(fleet, node) };
}

/**
 * Whether the host in `host:port` is an IP address or `localhost`, and so identifies one interface.
 */
export function isLiteral(address: string): boolean {
  const { host = "" } = parseAddress(address) ?? {};
  return host === "localhost" || isIP(host) !== 0;
}

/** Whether a listener at `host:port` accepts connections on every interface. */
export function isEverywhere(address: string): boolean {
  return ["0.0.0.0", "::"].includes(parseAddress(address)?.host ?? "");
}

/**
 * Returns the listen settings. A node binds its own address only if that identifies one interface
 * and callers use no other address. Behind NAT it falls back to every interface, unless a private
 * address is all that keeps other networks out.
 */
function listenerOf({ address, addressFrom = {} }: FleetNode, hasLogin: boolean): object {
  const everywhere = `0.0.0.0:${parseAddress(address)?.port}`;
  const isOnly = Object.values(addressFrom).every((other) => other === address);
  if (!isLiteral(address) || !isOnly) return { listen: everywhere };
  return isLoopback(address) || (!hasLogin && isPrivate(address))
    ? { listen: address }
    : { listen: address, listenFallback: everywhere };
}

function isPrivate(address: string): boolean {
  const range = ipaddr.process(parseAddress(address)?.host ?? "").range();
  return ["private", "carrierGradeNat", "uniqueLocal", "linkLocal"].includes(range);
}

/** Advertises the node's host for an etcd door on all interfaces, which would advertise 0.0.0.0. */
function etcdAdvertisement(doors: unknown, address: string): object {
  const listen = isMap(doors) && isMap(doors["etcd"]) ? doors["etcd"]["listen"] : undefined;
  if (typeof listen !== "string" || !isEverywhere(listen)) return {};
  const { port = 0 } = parseAddress(listen) ?? {};
  return port === 0 ? {} : { doors: { etcd: { advertise: address.replace(/\d+$/, `${port}`) } } };
}

/** Returns the other nodes and the zones, as they appear in one node's configuration. */
function layoutOf({ document, nodes }: Fleet, node: FleetNode): object {
  const { region, role, memberOf } = node;
  const tier = tierOf(role);
  const members = (of: typeof tier, cluster?: string): readonly Member[] =>
    nodes
      .filter((each) => tierOf(each.role) === of && (!cluster || clusterOf(each) === cluster))
      .map(entryOf);
  const groups = Object.keys(document.groups ?? {}).map((name) => [name, members("global", name)]);
  const plan = memberOf === undefined ? document.global : document.groups?.[memberOf];
  const regions = Object.keys(document.regions);
  const order = [
    ...regions.filter((each) => each === region),
    ...regions.filter((each) => each !== region),
  ];
  const { zones } = document;
  return {
    ...(memberOf === undefined ? {} : { memberOf }),
    ...(tier === "global" && plan?.failback && { failback: plan.failback }),
    ...(tier === "edge" ? {} : { cluster: members(tier, clusterOf(node)) }),
    global: members("global", "global"),
    ...(groups.length === 0 ? {} : { groups: Object.fromEntries(groups) }),
    regions: Object.fromEntries(order.map((each) => [each, members("regional", each)])),
    edges: members("edge"),
    ...(zones === undefined || tier === "edge" ? {} : { zones }),
  };
}

function entryOf({ name, region, role, group, address, addressFrom = {} }: FleetNode): Member {
  const voters = group === undefined ? {} : { group };
  return { node: name, region, role, ...voters, address, addressFrom };
}
