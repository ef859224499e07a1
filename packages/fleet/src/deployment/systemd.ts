import { allocatorEnvironment } from "@meridian/server/process";

const environment = Object.entries(allocatorEnvironment).map((pair) => pair.join("="));

/**
 * The unit of every node of a machine: `systemctl enable --now meridian@eu-west-1`. It reads the
 * node's configuration from `/etc/meridian`.
 */
export const systemdUnit: string = `[Unit]
Description=Meridian node %i
Wants=network-online.target
After=network-online.target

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
