import { commandCredentials } from "../connection/certificates.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { knownNodes } from "../fleet/fleet.ts";
import type { Candidate } from "./slot.ts";

/** The platform's names that are used to complete option values and arguments. */
export interface PlatformNames {
  readonly regions: readonly string[];
  readonly nodes: readonly string[];
  /** Cluster names: each group, and each region that has a cluster. */
  readonly clusters: readonly string[];
  /** Voter groups of the global tier. */
  readonly groups: readonly string[];
}

/** Maximum number of children offered as completions. */
const childrenMax = 200;
/** Deadline for connecting to a node. */
const connectMsMax = 1_000;
/** Deadline for listing children. */
const listMsMax = 1_000;

/** Fetches a platform's names from the topology file, or else from a node. */
export async function platformNames(choice: PlatformChoice): Promise<PlatformNames> {
  const { nodes = [] } = await knownNodes(choice);
  const distinct = (names: readonly (string | undefined)[]): readonly string[] => [
    ...new Set(names.filter((name) => name !== undefined && name !== "") as readonly string[]),
  ];
  return {
    regions: distinct(nodes.map(({ region }) => region)),
    nodes: distinct(nodes.map(({ node }) => node)),
    clusters: distinct(nodes.map(({ cluster }) => cluster)),
    groups: distinct(nodes.map(({ group }) => group)),
  };
}

/**
 * The znode paths that start with the word being completed, and whether any of those nodes has
 * children.
 */
export interface ZnodePaths {
  readonly candidates: readonly Candidate[];
  readonly goOn: boolean;
}

/**
 * Completes a znode path from the nearest replica. If `word` itself is the only match, its children
 * are offered instead.
 */
export async function znodePaths(choice: PlatformChoice, word: string): Promise<ZnodePaths> {
  const { region, endpoints } = findPlatform(choice);
  const { connect } = await import("@meridian/client");
  await using meridian = await connect({
    endpoints,
    region: region === "" ? undefined : region,
    connectDeadlineMs: connectMsMax,
    deadlineMs: listMsMax,
    strictDeadlineMs: listMsMax,
    ...commandCredentials(),
  });
  const list = async (typed: string): Promise<ZnodePaths> => {
    const cut = typed.lastIndexOf("/");
    const parent = typed.slice(0, cut);
    const beginning = typed.slice(cut + 1);
    const { children } = await meridian.children(parent === "" ? "/" : parent, {
      consistency: "eventual",
      withStats: true,
      limit: childrenMax,
      startAfter: before(beginning),
    });
    const fit = children.filter(({ name }) => name.startsWith(beginning));
    return {
      goOn: fit.some(({ stat }) => (stat?.numChildren ?? 0) > 0),
      candidates: fit.map(({ name, stat }) => {
        const count = stat?.numChildren ?? 0;
        return { word: `${parent}/${name}`, description: count === 0 ? "" : `children: ${count}` };
      }),
    };
  };
  const found = await list(word === "" ? "/" : word);
  const [only, ...others] = found.candidates;
  const isWhole = only?.word === word && others.length === 0;
  return isWhole && found.goOn ? await list(`${word}/`) : found;
}

/**
 * Returns a name that sorts just before a prefix, so that listing a large directory can start at
 * the prefix.
 */
function before(beginning: string): string {
  if (beginning === "" || !/^[!-~]+$/.test(beginning)) return "";
  const last = beginning.charCodeAt(beginning.length - 1);
  return `${beginning.slice(0, -1)}${String.fromCharCode(last - 1)}~`;
}
