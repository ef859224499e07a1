import type { Plant } from "../plant.ts";
import { applicationPlants } from "./applications.ts";
import { backendPlants } from "./backends.ts";
import { backupPlants } from "./backups.ts";
import { callPlants } from "./calls.ts";
import { consensusPlants } from "./consensus.ts";
import { copyPlants } from "./copies.ts";
import { degradedPlants } from "./degraded.ts";
import { doorPlants } from "./doors.ts";
import { groupPlants } from "./groups.ts";
import { handoverPlants } from "./handover.ts";
import { homePlants } from "./homes.ts";
import { localReadPlants } from "./local-reads.ts";
import { platformPlants } from "./platform.ts";
import { recipePlants } from "./recipes.ts";
import { replicaPlants } from "./replica.ts";
import { residencyPlants } from "./residency.ts";
import { storagePlants } from "./storage.ts";
import { storePlants } from "./stores.ts";
import { treePlants } from "./tree.ts";
import { watchPlants } from "./watches.ts";
import { writerPlants } from "./writers.ts";

/** All bugs that can be planted. */
export const plants: readonly Plant[] = [
  ...consensusPlants,
  ...storagePlants,
  ...replicaPlants,
  ...treePlants,
  ...watchPlants,
  ...platformPlants,
  ...copyPlants,
  ...recipePlants,
  ...applicationPlants,
  ...writerPlants,
  ...residencyPlants,
  ...homePlants,
  ...handoverPlants,
  ...groupPlants,
  ...localReadPlants,
  ...backendPlants,
  ...doorPlants,
  ...callPlants,
  ...degradedPlants,
  ...storePlants,
  ...backupPlants,
];

/** Returns the bug with the given name. @throws {Error} if there is none. */
export function plantOf(name: string): Plant {
  const found = plants.find((plant) => plant.name === name);
  if (found === undefined) throw new Error(`no bug is called ${name}`);
  return found;
}
