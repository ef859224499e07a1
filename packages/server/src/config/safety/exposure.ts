import { formatAddress, isLoopback } from "@meridian/transport/address";

import type { NodeDocument } from "../schema.ts";

type Listeners = Pick<NodeDocument, "listen" | "listenFallback" | "doors" | "metrics">;

/** An address that a node listens on, and the dotted path of its key. */
interface Listener {
  readonly key: string;
  readonly address: string;
}

/**
 * Lists a node's listeners that other machines may reach. A host name other than `localhost`
 * counts, because DNS can give it any address.
 */
export function exposedListeners(config: Listeners): readonly Listener[] {
  const { listen, listenFallback, doors, metrics } = config;
  const addresses = {
    listen,
    listenFallback,
    "doors.etcd.listen": doors.etcd?.listen,
    "doors.zookeeper.listen": doors.zookeeper?.listen,
    "metrics.listen": metrics?.listen,
  };
  const exposed = Object.entries(addresses).flatMap(([key, address]) =>
    address === undefined || isLoopback(address) ? [] : [{ key, address }],
  );
  const { host, ports } = doors;
  if (host === undefined || ports === undefined || isLoopback(formatAddress(host, 0)))
    return exposed;
  return [...exposed, { key: "doors.host", address: host }];
}

/** Whether a node serves `/metrics` over HTTPS, to callers with a certificate. */
export function hasSecureMetrics({ tls, metrics }: Pick<NodeDocument, "tls" | "metrics">): boolean {
  if (typeof tls !== "object" || metrics === undefined) return false;
  const { certificates, listen } = metrics;
  return certificates === undefined ? !isLoopback(listen) : certificates === "required";
}
