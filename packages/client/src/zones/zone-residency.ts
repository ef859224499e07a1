import { MeridianError } from "@meridian/wire";

/** The residency settings of a zone, as given by callers. */
export interface ResidencySettings {
  /** Regions that may store the zone's data and node names. `all` lifts the restriction. */
  readonly residency?: "all" | readonly string[];
  /**
   * How callers in other regions are handled. With `routed`, the default, a permitted region serves
   * them.
   */
  readonly outside?: "routed" | "refused";
}

/** The platform's regions, grouped by the roles of their nodes. */
export interface Sites {
  /** Regions with at least one node. */
  readonly all: readonly string[];
  /** Regions that store the log of the strict zones, including regions with witnesses. */
  readonly global: readonly string[];
  /** Names of the groups. */
  readonly groups: readonly string[];
  /** Regions with their own cluster. */
  readonly regional: readonly string[];
}

interface Restricted extends ResidencySettings {
  readonly prefix: string;
  readonly consistency: string;
  readonly home?: string;
}

const template = "{region}";

/**
 * The residency of a changed zone. A new zone inherits its parent zone's restriction unless the
 * caller overrides it, so that creating a zone never exposes data.
 */
export function residencyOf(
  own: ResidencySettings | undefined,
  above: ResidencySettings | undefined,
  change: ResidencySettings,
): ResidencySettings {
  const known = own ?? above;
  const residency = change.residency ?? known?.residency;
  if (residency === undefined || residency === "all") {
    return change.outside === undefined ? {} : { outside: change.outside };
  }
  const outside = change.outside ?? known?.outside;
  return { residency, ...(outside && { outside }) };
}

/** The regions that may hold the data of a zone, if the zone lists them. */
export function holdersOf(
  { residency = "all" }: ResidencySettings,
  regions: readonly string[],
): readonly string[] {
  if (residency === "all" || residency.includes(template)) return regions;
  return regions.filter((region) => residency.includes(region));
}

/**
 * Rejects a residency that the platform cannot enforce.
 * @throws {MeridianError} BAD_ARGUMENTS, with the cause and the alternatives.
 */
export function checkResidency(zone: Restricted, sites: Sites): void {
  const { prefix, consistency, residency } = zone;
  if (residency === undefined || residency === "all") return;
  const unknown = residency.find((name) => name !== template && !sites.all.includes(name));
  if (unknown !== undefined) {
    const found = unknown === "" ? "an empty name" : unknown;
    throw refused(
      `${found} is not a region of this platform; the regions are ${listOf(sites.all)}`,
    );
  }
  const missing = sites.global.filter((region) => !residency.includes(region));
  // The servers check the sites of a zone that names its group.
  if (consistency === "strict" && !zone.home && missing.length > 0) {
    throw refused(
      `${prefix} is strict, and the global tier also stores its log in ${listOf(missing)}: ` +
        "add these regions to the residency, " +
        "or make the zone regional with a home in a permitted region",
    );
  }
  const isKept = residency.some((name) => name === template || sites.regional.includes(name));
  if (consistency === "eventual" && !isKept) {
    throw refused(
      `none of ${listOf(residency)} stores eventual zones; ` +
        `regions that do: ${listOf(sites.regional)}`,
    );
  }
}

/** Describes the effect of a new restriction on data that is already stored elsewhere. */
export function effectOfResidency(
  before: ResidencySettings | undefined,
  after: ResidencySettings,
): readonly string[] {
  const [old, now] = [before?.residency, after.residency];
  if (String(old) === String(now)) return [];
  if (now === undefined || now === "all") return ["All regions may copy the data again."];
  const where = listOf(now);
  return [
    `The data is restricted to ${where}; other regions purge their copies, including from disk.` +
      " Witnesses of a former home keep their logs.",
  ];
}

function listOf(names: readonly string[]): string {
  return names.join(", ");
}

function refused(message: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", message);
}
