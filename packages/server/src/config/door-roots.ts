/** The keys of the configured doors. */
export const doorSystems = ["etcd", "zookeeper"] as const;

/** The root of a door that names none, on a platform of one region. */
export function regionalRoot(system: (typeof doorSystems)[number], region: string): string {
  return `/regions/${region}${system === "etcd" ? "/etcd" : ""}`;
}
