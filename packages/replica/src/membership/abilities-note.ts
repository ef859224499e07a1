import type { Configuration } from "@meridian/consensus";
import { StorageError } from "@meridian/storage";
import { abilities, type Lacking, releasedAbilities } from "@meridian/serving";

/** Key of the note that lists the formats every member can read. It is not a valid node name. */
const key = "#abilities";
/** Key of the note that keeps `hasCountedRevisions` true once the upgrade is finalized. */
const countedKey = "#counted-revisions";
const known: readonly string[] = [...releasedAbilities, ...abilities];

/** Returns the configuration with a note that every member supports this release's abilities. */
export function withAbilities(configuration: Configuration): Configuration {
  const origin = hasCountedRevisions(configuration) && { [countedKey]: "true" };
  const notes = { ...configuration.notes, ...origin, [key]: JSON.stringify(known) };
  return { ...configuration, notes };
}

/** Whether a cluster comes directly from 0.1.0, with etcd doors that count in its own log. */
export function hasCountedRevisions(configuration: Configuration): boolean {
  const noted = notedIn(configuration);
  const isOfThatRelease = noted.includes("values") && !noted.includes("authorities");
  return isOfThatRelease || configuration.notes?.[countedKey] !== undefined;
}

/** Returns the abilities that the configuration's note does not list. */
export function lackingIn(configuration: Configuration): Lacking {
  const noted = notedIn(configuration);
  return new Set(abilities.filter((ability) => !noted.includes(ability)));
}

/** Whether a configuration is older than that of the previous release, once finalized. */
export function isOutdated(configuration: Configuration): boolean {
  const noted = notedIn(configuration);
  return releasedAbilities.some((ability) => !noted.includes(ability));
}

/**
 * Checks that this release can read the cluster's formats.
 * @throws {StorageError} LATER_FORMAT if the cluster was finalized by a later release.
 */
export function checkReadable(configuration: Configuration): void {
  const unknown = notedIn(configuration).filter((ability) => !known.includes(ability));
  if (unknown.length === 0) return;
  throw new StorageError(
    "LATER_FORMAT",
    `the cluster uses features that this release does not support: ${unknown.join(", ")}`,
  );
}

/**
 * Whether the snapshot with this configuration in its mark has today's form. Without the ability,
 * it has an earlier one; see `migrateSnapshot`. Release 0.6.0 tells them apart in the same way.
 */
export function hasValueFiles(configuration: Configuration): boolean {
  return notedIn(configuration).includes("value-files");
}

/**
 * Returns the configuration for the mark of a snapshot in today's form. It differs only at an index
 * from before the cluster was finalized. A release that cannot read the form then refuses the data.
 */
export function withValueFiles(configuration: Configuration): Configuration {
  if (hasValueFiles(configuration)) return configuration;
  const noted = JSON.stringify([...notedIn(configuration), "value-files"]);
  return { ...configuration, notes: { ...configuration.notes, [key]: noted } };
}

function notedIn({ notes }: Configuration): readonly string[] {
  const text = notes !== undefined && Object.hasOwn(notes, key) ? notes[key] : undefined;
  return text === undefined ? [] : (JSON.parse(text) as readonly string[]);
}
