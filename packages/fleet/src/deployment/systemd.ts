import { allocatorEnvironment } from "@meridian/server/process";

import { type Fleet, nodeConfig } from "./fleet.ts";
import { filesOf, isWithin, listenersOf, storePortsOf } from "./footprint.ts";

const stateDirectory = "/var/lib/meridian";
const environment = Object.entries(allocatorEnvironment).map((pair) => pair.join("="));

/** The sandbox of nodes and backup agents, as lines of the section `Service`. */
export const hardening: readonly string[] = [
  "UMask=0077",
  "NoNewPrivileges=yes",
  "ProtectSystem=strict",
  "ProtectHome=yes",
  "PrivateTmp=yes",
  "PrivateDevices=yes",
  "ProtectKernelTunables=yes",
  "ProtectControlGroups=yes",
  "RestrictSUIDSGID=yes",
];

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
# Below the mount point of a late disk, the node would start empty.
RequiresMountsFor=${stateDirectory}/%i
OnFailure=meridian-retry@%i.service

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
# A start ends when the node has caught up and has its vote. It may restore a backup first.
TimeoutStartSec=infinity
TimeoutStopSec=30
LimitNOFILE=65536
StateDirectory=meridian
${hardening.join("\n")}

[Install]
WantedBy=multi-user.target
`;

/**
 * The template unit that starts a node again after a mount has failed, which `Restart=` does not
 * cover. Only that failure leaves the node inactive. Stopping the node also stops this unit.
 */
export const retryUnit: string = `[Unit]
Description=Start Meridian node %i once its disk is mounted
PartOf=meridian@%i.service
StartLimitIntervalSec=0

[Service]
Type=exec
ExecCondition=/bin/sh -c 'systemctl is-active meridian@%i.service | grep -qx inactive'
ExecStartPre=/usr/bin/env sleep 5
ExecStart=/usr/bin/env systemctl start meridian@%i.service
Restart=on-failure
`;

/** Returns the drop-in with one node's mount and changes to the sandbox, if it needs any. */
export function systemdDropIn(fleet: Fleet, name: string): string | undefined {
  const config = nodeConfig(fleet, name, `/etc/meridian/${name}.yaml`);
  const { data } = config;
  const paths = [...filesOf(config).map(({ path }) => path), ...(data === undefined ? [] : [data])];
  const lines: string[] = [];
  if (data !== undefined && !isWithin(data, stateDirectory)) {
    // The "+" prefix runs the command as root and outside the sandbox.
    const create = `+/usr/bin/install -d -o meridian -m 0700 ${argumentOf(data)}`;
    lines.push(`ExecStartPre=${create}`, `ReadWritePaths=${quoted(`-${data}`)}`);
  }
  lines.push(...relaxationsFor(paths));
  const ports = [...listenersOf(config).map(({ port }) => port), ...storePortsOf(config)];
  if (ports.some((port) => port > 0 && port < 1_024)) {
    lines.push("AmbientCapabilities=CAP_NET_BIND_SERVICE");
  }
  if (lines.length > 0) lines.unshift("[Service]");
  if (data !== undefined && data !== `${stateDirectory}/${name}`) {
    lines.unshift("[Unit]", `RequiresMountsFor=${quoted(data)}`);
  }
  return lines.length === 0 ? undefined : `${lines.join("\n")}\n`;
}

/** Returns the lines that override `hardening`, where it would hide one of these paths. */
export function relaxationsFor(paths: readonly string[]): readonly string[] {
  const uses = (...directories: readonly string[]): boolean =>
    paths.some((path) => directories.some((directory) => isWithin(path, directory)));
  return [
    ...(uses("/home", "/root", "/run/user") ? ["ProtectHome=read-only"] : []),
    ...(uses("/tmp", "/var/tmp") ? ["PrivateTmp=no"] : []),
  ];
}

/** Quotes a word of a command, if it needs that. There `$` would also start a variable. */
export function argumentOf(word: string): string {
  return /^[\w.,:-]+$/.test(word) ? word : quoted(word).replaceAll("$", () => "$$");
}

/** Quotes a word for a unit file, in which `%` would start a specifier. */
export function quoted(word: string): string {
  return JSON.stringify(word).replaceAll("%", "%%");
}
