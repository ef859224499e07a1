import { argumentOf, hardening, quoted, relaxationsFor } from "../systemd.ts";
import { type BackupAgent, commandOf, environmentOf, flagsOf } from "./agent.ts";
import { directoryOf } from "./schema.ts";

/**
 * Builds the unit of a region's backup agent. It runs as the nodes' user, because a node that
 * restores must read the agent's files, which only their owner can.
 */
export function agentUnit(agent: BackupAgent): string {
  const directory = directoryOf(agent.plan.to);
  const environment = Object.entries(environmentOf(agent, `/etc/meridian/${agent.name}.json`));
  const words = [...commandOf(agent), ...flagsOf(agent.plan)];
  // The unit does not create the directory, which would hide a missing mount.
  const writable = directory === undefined ? [] : [directory];
  const mounts = writable.map((path) => `RequiresMountsFor=${quoted(path)}\n`);
  const sandbox = [
    ...hardening,
    ...writable.map((path) => `ReadWritePaths=${quoted(path)}`),
    ...relaxationsFor([...agent.files.map(({ path }) => path), ...writable]),
  ];
  return `[Unit]
Description=Meridian backup agent of ${agent.region}
Wants=network-online.target
After=network-online.target
${mounts.join("")}# Never give up: the nodes or the backup location may come late.
StartLimitIntervalSec=0

[Service]
Type=exec
User=meridian
${environment.map((pair) => `Environment=${quoted(pair.join("="))}`).join("\n")}
ExecStart=/usr/bin/env meridian ${words.map(argumentOf).join(" ")}
Restart=always
RestartSec=5
TimeoutStopSec=30
${sandbox.join("\n")}

[Install]
WantedBy=multi-user.target
`;
}
