import { existsSync } from "node:fs";

import { dotted, placeholdersIn, readPem, type Remark } from "@meridian/input";
import { identityFault } from "@meridian/security";
import {
  doorMistakes,
  missingChoices,
  type NodeConfig,
  unmatchedNames,
  zoneMistakes,
} from "@meridian/server/config";

import { backupChoices, backupFaults } from "./backup/rules.ts";
import {
  errorAt,
  type Fleet,
  type FleetNode,
  impossibleStores,
  namesOf,
  nodeConfig,
  parseNodes,
  remarksAt,
} from "./fleet.ts";

/** Returns the certificate that a running node presents, or undefined if it cannot be asked. */
export type PresentedCertificate = (node: FleetNode) => Promise<Buffer | undefined>;

/**
 * Parses a fleet file that is about to be rolled out. It is stricter than `parseFleet`: every node,
 * store and backup agent must be able to start with it. `presented` is asked for the certificates
 * that this machine lacks.
 * @throws {ConfigError} with every missing choice and fault, each once and at its line.
 */
export async function checkFleet(
  file: string,
  text: string,
  presented: PresentedCertificate = () => Promise.resolve(undefined),
): Promise<Fleet> {
  const fleet = parseNodes(file, text);
  const nodes = fleet.nodes.map((node) => ({ node, config: nodeConfig(fleet, node.name) }));
  const configs = nodes.map(({ config }) => config);
  const ofNodes = await Promise.all(
    nodes.map(async ({ node, config }) => {
      const remarks = [
        ...missingChoices(config, "{region}"),
        ...(await identityChoice(config, () => presented(node))),
        ...zoneMistakes(config),
        ...doorMistakes(config),
        ...unmatchedNames(config, namesOf(fleet)),
        // Whether a member starts with a placeholder depends on its data. An edge has none.
        ...(node.role === "edge" ? (config.mistakes ?? []) : []),
      ];
      return remarksAt(fleet, node, remarks);
    }),
  );
  const faults = [
    ...ofNodes.flat(),
    ...varyingStores(fleet),
    ...homelessZones(fleet),
    ...backupChoices(fleet, configs),
    ...backupFaults(fleet, configs),
    ...(impossibleStores(fleet)?.problems ?? []),
  ];
  if (faults.length > 0) throw errorAt(fleet, faults);
  return fleet;
}

/** A store is created once, with the settings of whichever node leads. */
function varyingStores({ document: { stores } }: Fleet): readonly Remark[] {
  return placeholdersIn({ stores }).map(({ path, text }) => ({
    path: dotted(path),
    message: `${text} would differ from node to node, but a store is one: write the value itself`,
  }));
}

/** A node's own file need not list every regional cluster, but a fleet file does. */
function homelessZones({ document: { zones = [], regions } }: Fleet): readonly Remark[] {
  return zones.flatMap(({ consistency, home }, at) => {
    const isNamed = consistency === "regional" && placeholdersIn(home).length === 0;
    if (!isNamed || Object.hasOwn(regions, home)) return [];
    const message = `${home} has no regional cluster: add it to \`regions\`, or choose another`;
    return { path: `zones[${at}].home`, message };
  });
}

async function identityChoice(
  { tls }: NodeConfig,
  presented: () => Promise<Buffer | undefined>,
): Promise<readonly Remark[]> {
  if (typeof tls !== "object" || tls.identities !== undefined || tls.allowAll === true) return [];
  const certificate = existsSync(tls.certificate) ? readPem(tls.certificate) : await presented();
  const fault = certificate && identityFault(certificate);
  return fault ? [{ path: "tls", message: `a node's certificate ${fault}` }] : [];
}
