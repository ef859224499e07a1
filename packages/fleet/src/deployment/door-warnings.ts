import {
  allowsPort,
  desiredStores,
  doorlessHome,
  homeOfStore,
  homesWithoutDoor,
  type NodeConfig,
} from "@meridian/server/config";
import { clusterOf } from "@meridian/server/topology";

/** Names the homes whose stores could be reached only from other regions. */
export function doorWarnings(
  configs: readonly NodeConfig[],
): readonly { readonly path: string; readonly message: string }[] {
  const homesWithout = (hasDoor: (config: NodeConfig) => boolean): readonly string[] => {
    // A platform without any such door has no stores, or cannot create that one.
    if (!configs.some(hasDoor)) return [];
    return homesWithoutDoor(
      configs.map((it) => ({ ...it, cluster: clusterOf(it), hasDoor: hasDoor(it) })),
    );
  };
  const bare = homesWithout(({ doors }) => doors.ports !== undefined);
  const ofHomes = bare.map((home) => {
    const isRegion = configs.some(({ regions }) => Object.hasOwn(regions, home));
    const path = home === "global" ? home : `${isRegion ? "regions" : "groups"}.${home}`;
    return { path, message: doorlessHome(home) };
  });
  const declared = new Map(
    configs.flatMap((config) =>
      desiredStores(config.stores).map((store) => [store.name, { store, config }] as const),
    ),
  );
  const ofStores = [...declared.values()].flatMap(({ store, config }) => {
    const home = homeOfStore(store, config) ?? "";
    const isFar = homesWithout(({ doors }) => allowsPort(doors, store.port)).includes(home);
    if (!isFar || bare.includes(home)) return [];
    return { path: `stores.${store.name}`, message: doorlessHome(home, store) };
  });
  return [...ofHomes, ...ofStores];
}
