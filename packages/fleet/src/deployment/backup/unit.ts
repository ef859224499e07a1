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
  const checks = writable.map((path) => `ExecStartPre=+${mountCheck(path)}\n`);
  const sandbox = [
    ...hardening,
    ...writable.map((path) => `ReadWritePaths=${quoted(`-${path}`)}`),
    ...relaxationsFor([...agent.files.map(({ path }) => path), ...writable]),
  ];
  return `[Unit]
Description=Meridian backup agent of ${agent.region}
Wants=network-online.target
After=network-online.target remote-fs.target
# Never give up: the nodes or the backup location may come late.
StartLimitIntervalSec=0

[Service]
Type=exec
User=meridian
${environment.map((pair) => `Environment=${quoted(pair.join("="))}`).join("\n")}
${checks.join("")}ExecStart=/usr/bin/env meridian ${words.map(argumentOf).join(" ")}
Restart=always
RestartSec=5
TimeoutStopSec=30
${sandbox.join("\n")}

[Install]
WantedBy=multi-user.target
`;
}

/**
 * Returns a command that mounts a directory through a transient unit, and fails without it. With
 * `RequiresMountsFor=` in the agent's own unit, systemd would not repeat a start after a failed
 * mount, nor start the agent when a stopped mount returns.
 */
function mountCheck(directory: string): string {
  const needs = [
    `RequiresMountsFor=${JSON.stringify(directory)}`,
    `AssertPathIsDirectory=${directory}`,
  ];
  const properties = needs.map((each) => `--property ${argumentOf(each)}`).join(" ");
  return `/usr/bin/env systemd-run --quiet --collect --service-type=oneshot ${properties} true`;
}
