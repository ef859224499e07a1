import type { Configuration } from "@meridian/consensus";
import { StorageError } from "@meridian/storage";
import { abilities, type Lacking, releasedAbilities } from "./abilities.ts";

/** Key of the note that lists the formats every member can read. It is not a valid node name. */
const key = "#abilities";
const known: readonly string[] = [...releasedAbilities, ...abilities];

/** Returns the configuration with a note that every member supports this release's abilities. */
export function withAbilities(configuration: Configuration): Configuration {
  return { ...configuration, notes: { ...configuration.notes, [key]: JSON.stringify(known) } };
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

/** Returns the names in a configuration's note. */
export function notedIn({ notes }: Configuration): readonly string[] {
  const text = notes !== undefined && Object.hasOwn(notes, key) ? notes[key] : undefined;
  return text === undefined ? [] : (JSON.parse(text) as readonly string[]);
}
