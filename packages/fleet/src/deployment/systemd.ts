import { allocatorEnvironment } from "@meridian/server/process";

import { isWithin } from "./container.ts";
import { type Fleet, nodeConfig } from "./fleet.ts";
import { filesOf, listenersOf, storePortsOf } from "./footprint.ts";

const environment = Object.entries(allocatorEnvironment).map((pair) => pair.join("="));

/**
 * The template unit for all nodes on a machine: `systemctl enable --now meridian@eu-west-1`. It
 * reads the node's configuration from `/etc/meridian`.
 */
export const systemdUnit: string = `[Unit]
Description=Meridian node %i
Wants=network-online.target
After=network-online.target
# Never give up: a node's address or disk may come late.
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=all
WatchdogSec=60
User=meridian
# Memory of large values goes back to the system once it is free.
Environment=${environment.join(" ")}
ExecStart=/usr/bin/env meridian server --config /etc/meridian/%i.yaml
Restart=on-failure
RestartSec=1
# A start may restore a backup first.
TimeoutStartSec=infinity
TimeoutStopSec=30
LimitNOFILE=65536
StateDirectory=meridian
UMask=0077
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
RestrictSUIDSGID=yes

[Install]
WantedBy=multi-user.target
`;

/** Returns the drop-in that relaxes the unit's sandbox for one node, or undefined if unneeded. */
export function systemdDropIn(fleet: Fleet, name: string): string | undefined {
  const config = nodeConfig(fleet, name, `/etc/meridian/${name}.yaml`);
  const { data } = config;
  const paths = [...filesOf(config).map(({ path }) => path), ...(data === undefined ? [] : [data])];
  const uses = (...directories: readonly string[]): boolean =>
    paths.some((path) => directories.some((directory) => isWithin(path, directory)));
  const lines: string[] = [];
  if (data !== undefined && !isWithin(data, "/var/lib/meridian")) {
    // The "+" prefix runs the command as root and outside the sandbox.
    const argument = quoted(data).replaceAll("$", () => "$$");
    const create = `+/usr/bin/install -d -o meridian -m 0700 ${argument}`;
    lines.push(`ExecStartPre=${create}`, `ReadWritePaths=${quoted(`-${data}`)}`);
  }
  if (uses("/home", "/root", "/run/user")) lines.push("ProtectHome=read-only");
  if (uses("/tmp", "/var/tmp")) lines.push("PrivateTmp=no");
  const ports = [...listenersOf(config).map(({ port }) => port), ...storePortsOf(config)];
  if (ports.some((port) => port > 0 && port < 1_024)) {
    lines.push("AmbientCapabilities=CAP_NET_BIND_SERVICE");
  }
  return lines.length === 0 ? undefined : `[Service]\n${lines.join("\n")}\n`;
}

/** Quotes a word for a unit file, in which `%` would start a specifier. */
function quoted(word: string): string {
  return JSON.stringify(word).replaceAll("%", "%%");
}
