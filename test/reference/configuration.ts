import { fleetSchema, passedKeys } from "@meridian/fleet/file";
import { backendSchema, nodeConfigSchema } from "@meridian/server/config";

import { runtimeDefaults } from "./defaults.ts";
import { type Key, keyEntry, keysBelow, type Shape, shapeOf } from "./keys.ts";
import { blocks, code, link, type Sections } from "./markdown.ts";

/** The sections of configuration.md, from the schema of a node. */
export function configurationSections(): Sections {
  const shape = nodeShape();
  const keys = keysBelow(shape);
  const defaults = runtimeDefaults();
  const stray = Object.keys(defaults).find((path) => !keys.some((key) => key.path === path));
  if (stray !== undefined) throw new Error(`defaults.ts names the unknown key ${stray}`);
  const list = (some: readonly Key[]): string =>
    some.map((key) => keyEntry(key, defaults[key.path])).join("\n");
  const maps = mapsOf(keys);
  const member = keys.find(({ path }) => path === "cluster")?.shape.items as Shape;
  return {
    contents: maps.map((name) => link(name)).join(", "),
    top: list(keys.filter((key) => !maps.includes(topOf(key)))),
    member: list(keysBelow(member)),
    maps: blocks(
      ...maps.flatMap((name) => [`## ${name}`, list(keys.filter((key) => topOf(key) === name))]),
    ),
  };
}

/** The sections of fleet-file.md, from the schema of a fleet. */
export function fleetSections(): Sections {
  const keys = keysBelow(shapeOf(fleetSchema));
  // A set accepts only settings. The top level and the regions accept the same ones.
  const settings = keys.flatMap(({ path }) => /^sets\.\*\.(\w+)$/.exec(path)?.[1] ?? []);
  const isSetting = ({ path }: Key): boolean =>
    settings.includes(path.replace(/^(?:regions|sets|nodes)\.\*\./, ""));
  const own = keys.filter(({ path, shape }) => settings.includes(path) && "description" in shape);
  const passed = passedKeys.filter((name) => !own.some(({ path }) => path === name));
  const maps = mapsOf(keysBelow(nodeShape()));
  const list = (some: readonly Key[]): string => some.map((key) => keyEntry(key)).join("\n");
  return {
    layout: list(keys.filter((key) => !isSetting(key))),
    settings: list(own),
    passed: passed
      .map((name) => {
        const anchor = maps.includes(name) ? name.toLowerCase() : "node";
        return `[${code(name)}](configuration.md#${anchor})`;
      })
      .join(", "),
  };
}

/** The `backend` schema accepts any value and validates it in code, so its keys are added here. */
function nodeShape(): Shape {
  const shape = shapeOf(nodeConfigSchema);
  const backend = { ...(shape.properties?.["backend"] as Shape), ...shapeOf(backendSchema) };
  return { ...shape, properties: { ...shape.properties, backend } };
}

/** The top-level keys that have nested keys. */
function mapsOf(keys: readonly Key[]): readonly string[] {
  return [...new Set(keys.filter((key) => key.path !== topOf(key)).map(topOf))];
}

function topOf({ path }: Key): string {
  return path.replace(/[.[].*/, "");
}
