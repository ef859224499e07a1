import { styleText } from "node:util";
import type { DevEvent, LocalBackend } from "@meridian/devnet";
import { shell } from "@meridian/zones";

import { table } from "../output/table.ts";

type Ready = Extract<DevEvent, { event: "ready" }>;

/**
 * Lists the addresses of each backend and its door, and explains how to install any missing
 * systems.
 */
export function backendRows({ backends, missingBackends, doors }: Ready): readonly string[] {
  const rows = backends.map(({ region, system, address, path }) => {
    const door = system === "consul" ? undefined : doors[region]?.[system];
    return [system, address, door ?? "-", path];
  });
  const heads = ["backend", "native address", "door address", "path of /app"];
  const [head = "", ...lines] = table(heads, rows).trimEnd().split("\n");
  return [
    ...(rows.length === 0 ? [] : [styleText("bold", head), ...lines].map((line) => `  ${line}`)),
    ...missingBackends.map(({ region, system, installation }) => {
      return styleText("yellow", `  ${region} has no ${system}; install it with: ${installation}`);
    }),
  ];
}

/**
 * Returns example commands: a write to each backend with its own client, a read, and a fault
 * injection.
 */
export function backendCommands(backends: readonly LocalBackend[], command: string): string[] {
  const [first] = backends;
  if (first === undefined) return [];
  return [
    ...backends.map(nativeWrite),
    `${command} get ${first.path}/hello`,
    `${command} chaos kill ${first.system}; sleep 4; ${command} status`,
  ];
}

function nativeWrite({ system, address }: LocalBackend): string {
  switch (system) {
    case "etcd":
      return shell`etcdctl --endpoints ${address} put /app/hello world`;
    case "zookeeper":
      // The platform runs Debian's package, which does not put the client on the PATH.
      return shell`/usr/share/zookeeper/bin/zkCli.sh -server ${address} create /app/hello hi`;
    case "consul":
      return shell`consul kv put -http-addr ${address} app/hello world`;
  }
}
