import { existsSync } from "node:fs";

import { floorStarter } from "./floor/floor.ts";
import { startDoors } from "./meridian/door-system.ts";
import { startMeridian } from "./meridian/meridian-system.ts";
import { etcdStarter } from "./peers/etcd.ts";
import { zookeeperStarter } from "./peers/zookeeper.ts";
import type { Starter } from "./system.ts";

/** Returns the starter of each system, in table order. */
export function startersOf(program: string, version: string): readonly Starter[] {
  return [meridianStarter(program, version), zookeeperStarter, etcdStarter, floorStarter];
}

/** Returns a starter of regional clusters that consist only of `meridian server` voters. */
function meridianStarter(program: string, version: string): Starter {
  return {
    name: "meridian",
    async find() {
      if (!existsSync(program)) return { installed: false, reason: `${program} is missing` };
      const notes = ["load by @meridian/client, callbacks of session()", "defaults"];
      return { installed: true, version, notes };
    },
    start: (place, door) =>
      door === undefined ? startMeridian(program, place) : startDoors(program, door, place),
  };
}
