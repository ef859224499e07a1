/** The YAML on the deployment pages is valid as part of a fleet file or configuration. */
import { parseFleet } from "@meridian/fleet/file";
import { parseNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { blocksOf, sectionOf } from "./transcript.ts";

const [node = ""] = blocksOf(sectionOf("operating/configuration.md"), "yaml");
const [fleet = ""] = blocksOf(sectionOf("operating/kubernetes.md"), "yaml");

test.for(["configuration", "certificates", "revocation", "tokens"])(
  "a node accepts the settings in operating/%s.md",
  (name) => {
    for (const text of completed(`operating/${name}.md`, node)) {
      expect(() => parseNodeConfig("node.yaml", text)).not.toThrow();
    }
  },
);

test.for(["build/three-regions", "operating/fleet-file", "operating/tokens"])(
  "a fleet file accepts the settings in %s.md",
  (name) => {
    for (const text of completed(`${name}.md`, fleet)) {
      expect(() => parseFleet("fleet.yaml", text)).not.toThrow();
    }
  },
);

/** Returns each YAML block on a page, with its missing keys filled in from a complete file. */
function completed(page: string, whole: string): readonly string[] {
  const blocks = blocksOf(sectionOf(page), "yaml");
  expect(blocks).not.toEqual([]);
  return blocks.map((block) => stringify({ ...parse(whole), ...parse(block) }));
}
