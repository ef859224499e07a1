/**
 * Backend quota. Every write adds a revision, so the default of 2 GiB would end long benchmarks
 * with NOSPACE.
 */
const quotaBytes = 8 * 2 ** 30;

/** Ports of one server. */
export interface EtcdPorts {
  readonly client: number;
  readonly peer: number;
}

/** Returns the ports of the server at index `place`, counted from a base port. */
export function etcdPorts(basePort: number, place: number): EtcdPorts {
  const client = basePort + place * 2;
  return { client, peer: client + 1 };
}

/**
 * Returns the arguments of one of `servers` voters, which are on loopback unless `hosts` has their
 * IP addresses. All other settings keep their defaults.
 */
export function etcdArguments(
  options: {
    readonly basePort: number;
    readonly place: number;
    readonly servers: number;
    readonly hosts?: readonly string[];
  },
  data: string,
): readonly string[] {
  const { basePort, place, servers, hosts } = options;
  const urlOf = (index: number, port: number): string =>
    `http://${hosts?.[index] ?? "127.0.0.1"}:${port}`;
  const nameOf = (index: number): string => `etcd-${index + 1}`;
  const { client, peer } = etcdPorts(basePort, place);
  const members = Array.from({ length: servers }, (_, index) => {
    return `${nameOf(index)}=${urlOf(index, etcdPorts(basePort, index).peer)}`;
  });
  const settings = {
    name: nameOf(place),
    "data-dir": data,
    "listen-client-urls": urlOf(place, client),
    "advertise-client-urls": urlOf(place, client),
    "listen-peer-urls": urlOf(place, peer),
    "initial-advertise-peer-urls": urlOf(place, peer),
    "initial-cluster": members.join(","),
    "initial-cluster-token": `meridian-bench-${basePort}`,
    "quota-backend-bytes": String(quotaBytes),
    logger: "zap",
    "log-level": "warn",
  };
  return Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
}
