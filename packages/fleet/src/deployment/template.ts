import { usualStorePorts } from "@meridian/server/topology";
import { formatAddress } from "@meridian/transport/address";

/** `small`: one voter with doors in each of three regions. `regional`: a cluster in each region. */
export type Layout = "small" | "regional";

/** Where the nodes of a new fleet file run. */
export interface Placement {
  /** The DNS name or IP address of each node, by the node's name. */
  readonly hosts: ReadonlyMap<string, string>;
  /** Whether the nodes share one machine, and keep their data and certificates beside the file. */
  readonly isTrial: boolean;
}

/** Returns the file that `meridian fleet init` writes. Without a placement, it needs addresses. */
export function fleetTemplate(
  platform: string,
  regions: readonly string[],
  layout: Layout = "regional",
  placement?: Placement,
): string {
  const node = `${regions[0]}${layout === "small" ? "-global" : ""}-1`;
  const isTrial = placement?.isTrial === true;
  return [
    "# A complete platform. `meridian fleet check` validates it; `meridian fleet render` generates",
    "# configurations, systemd units, a Compose file and Kubernetes manifests from it.",
    `platform: ${platform}`,
    "# The advertised address; may use {node}, {set} (the name without its number) and {region}.",
    ...(placement === undefined ? [] : ["# The entries of `nodes`, below, override it."]),
    'address: "{node}.example.net:7400"',
    `data: ${isTrial ? "data" : "/var/lib/meridian"}/{node}`,
    "# NODE.pem, NODE.key and ca.pem, from `meridian certs issue --fleet`; off: plain text.",
    `certificates: ${isTrial ? "" : "/etc/meridian/"}certificates`,
    ...(isTrial ? [] : ['metrics: "0.0.0.0:9400"']),
    ...(layout === "small" ? smallLines(regions) : regionalLines(regions)),
    "# A continuous backup, to a directory or a bucket; the key is from `meridian backup key`:",
    '# backup: { to: "/mnt/backups/{region}", key: /etc/meridian/backup/backup.key, keep: 7d }',
    "# Overrides for individual nodes:",
    ...(placement === undefined
      ? ["# nodes:", `#   ${node}: { address: "10.0.0.1:7400" }`]
      : nodeLines(placement)),
    "",
  ].join("\n");
}

function nodeLines({ hosts, isTrial }: Placement): readonly string[] {
  const lines = [...hosts].map(([node, host]) => {
    const at = (port: number): string => JSON.stringify(formatAddress(host, port));
    return `  ${node}: { address: ${at(7_400)}${isTrial ? `, metrics: ${at(9_400)}` : ""} }`;
  });
  return ["nodes:", ...lines];
}

function smallLines([first, second, third]: readonly string[]): readonly string[] {
  return [
    "# All data survives the loss of any one of these three regions.",
    "global:",
    `  primary: { region: ${first}, voters: 1 }`,
    `  secondary: { region: ${second}, voters: 1 }`,
    `  tertiary: { region: ${third}, voters: 1 }`,
    "  # Each store takes one of these ports on every voter.",
    `  doors: { ports: ${usualStorePorts} }`,
    "# For writes in milliseconds, add a regional cluster:",
    "# regions:",
    `#   ${first}: { voters: 3 }`,
  ];
}

function regionalLines(regions: readonly string[]): readonly string[] {
  const [first = "eu-west", second = first, ...others] = regions;
  const third = others[0] ?? second;
  const readers = regions.length === 1 ? "" : ", observers: 0, edges: 0";
  const plans = regions.map((region) => `  ${region}: { voters: 3${readers} }`);
  const global =
    regions.length === 1
      ? ["# A single region is a complete platform. If you add a second region, also add `global`."]
      : [
          third === second
            ? `# Strict writes stop with ${second}, until the witnesses have a region of their own.`
            : "# Strict data survives the loss of any one of these three regions.",
          "global:",
          `  primary: { region: ${first}, voters: 3 }`,
          `  secondary: { region: ${second}, voters: 3 }`,
          "  # One region per witness; ideally all in a third region near the primary.",
          `  witnesses: [${third}, ${third}, ${third}]`,
        ];
  const doors = [
    "# Each store takes one of these ports on every regional node.",
    `doors: { ports: ${usualStorePorts} }`,
  ];
  return [...doors, ...global, "regions:", ...plans];
}
