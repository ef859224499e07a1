/**
 * Completes a list above a zone template.
 *
 * Suppose the global tier owns `/teams`, and `/teams/{region}` has its home in eu-west. The zone
 * table implies `/teams/apac`, so every cluster has it. But `{region}` matches any name, and only
 * eu-west knows that a client has created `/teams/blue`. So the global tier asks eu-west.
 */
import { isSuper, type Tree, validatePath } from "@meridian/tree";
import {
  type Encodable,
  type IChildren,
  type IPosition,
  type IRequest,
  type IResponse,
  MeridianError,
} from "@meridian/wire";
import { joinPath, mayHold, nameOf, parentOf, regionTemplate } from "@meridian/zones";
import type { Reader } from "../access/visibility.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { awaitsFirstCopy } from "./missing-copy.ts";
import { childrenMax, type NameSource } from "./read-children.ts";

/** Together, these bound the memory for the answers of other clusters. */
const questionsMax = 256;
const answerLengthMax = 128 * 1024;

const none: readonly never[] = [];

/** A cluster that may have znodes at a path, unknown to the owner of their parent. */
export interface Question {
  readonly cluster: string;
  readonly path: string;
}

interface Answer extends Question {
  readonly names: readonly string[];
  readonly more: boolean;
  readonly position: IPosition;
}

/** The names of a node's tree, together with those that other clusters had at `positions`. */
export interface WholeNames extends NameSource {
  readonly positions: readonly IPosition[];
}

/** Asks the homes of templates for the children that a strict list would otherwise lack. */
export class TemplateChildren {
  readonly #member: ServingNode;
  #questionCount = 0;

  constructor(member: ServingNode) {
    this.#member = member;
  }

  /** The result is valid once the node has reached its positions, under the same zone table. */
  async ask(
    questions: readonly Question[],
    { children }: IRequest,
    { region }: Reader,
    deadlineMs: number,
  ): Promise<WholeNames | Refusal> {
    if (this.#questionCount > 0 && this.#questionCount + questions.length > questionsMax) {
      const message = "too many lists are waiting for the home of a zone template: try again";
      return { code: "OVERLOADED", message, retryAfterMs: 100 };
    }
    if (questions.length > questionsMax) return tooMany;
    const after = children?.isWhole === false ? children.after : undefined;
    this.#questionCount += questions.length;
    const results = await this.#askAll(questions, after, deadlineMs);
    this.#questionCount -= questions.length;
    const answers = results.filter((it) => "names" in it);
    const denials = answers.flatMap((it) => refuseNames(this.#member.tree, it, region) ?? []);
    return results.find((it) => "code" in it) ?? denials[0] ?? merged(this.#member, answers);
  }

  /**
   * In an eventual zone, one region may still have a child that another has deleted. So each region
   * is asked again, and answers once it has the writes of the others.
   */
  async #askAll(
    questions: readonly Question[],
    after: string | undefined,
    deadlineMs: number,
  ): Promise<readonly (Answer | Refusal)[]> {
    const round = (positions: readonly IPosition[]) =>
      Promise.all(questions.map((it) => this.#askOne(it, after, positions, deadlineMs)));
    const first = await round([]);
    const answers = first.filter((it) => "names" in it);
    const shared = answers.filter(({ path }) => !this.#member.tree.ownership(path).cluster);
    if (shared.length < 2 || answers.length < first.length) return first;
    return await round(shared.map(({ position }) => position));
  }

  /** Without `after`, the answer must have all names. */
  async #askOne(
    { cluster, path }: Question,
    after: string | undefined,
    positions: readonly IPosition[],
    deadlineMs: number,
  ): Promise<Answer | Refusal> {
    try {
      const request = { children: { atTemplate: path, after }, after: positions };
      const { response, servedBy } =
        (await this.#member.others?.execute(cluster, request, deadlineMs)) ?? {};
      if (response?.error !== undefined) throw MeridianError.fromWire(response.error);
      if (response?.children === undefined || servedBy === undefined)
        throw new MeridianError("REGION_UNAVAILABLE", "it sent no list");
      const { names, more } = response.children;
      if (more && after === undefined) return tooMany;
      const position = { cluster, incarnation: servedBy.incarnation, index: response.index };
      return { cluster, path, names, more, position };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const message =
        `a list of ${parentOf(path)} needs the children that ${cluster} has in ${path}, ` +
        `but ${error.description}; use the level regional in a region that mirrors them`;
      return { code: error.code === "RESIDENCY_DENIED" ? error.code : "STALE", message };
    }
  }
}

const tooMany: Refusal = {
  code: "TOO_LARGE",
  message: "too many children have another home than their parent: list each parent in pages",
};

/** The other clusters that may have children of the znodes that a request lists. */
export function questionsOf(tree: Tree, { children, multiRead }: IRequest): readonly Question[] {
  if (!tree.holding.zones.hasOpenTemplates) return none;
  const lists = children ? [children] : (multiRead?.parts.filter((it) => it.isChildren) ?? []);
  const parents = lists.map(({ path }) => path).filter((path) => tree.stat(path) !== undefined);
  const paths = new Set(parents.flatMap((parent) => templateRoots(tree, parent)));
  return [...paths].flatMap((path) => {
    const others = homesOf(tree, path).filter((cluster) => cluster !== tree.cluster);
    return others.map((cluster) => ({ cluster, path }));
  });
}

/** The questions that a list below the level `strict` leaves to this node's mirrors. */
export function leftToMirrors(tree: Tree, request: IRequest): readonly Question[] {
  const questions = questionsOf(tree, request);
  return questions === none ? none : questions.filter(({ path }) => tree.holding.has(path));
}

/**
 * The homes of templates whose positions a read waits for. That includes `exists`, with which the
 * SDK waits for the events of a watch.
 */
export function awaitedHomes(tree: Tree, request: IRequest): readonly string[] {
  if (!tree.holding.zones.hasOpenTemplates) return none;
  const { children, exists, multiRead } = request;
  const reads = multiRead?.parts.filter((it) => it.isChildren) ?? [children ?? exists];
  const templates = reads.flatMap((it) => (it ? templateRoots(tree, it.path) : []));
  return templates.flatMap((path) => homesOf(tree, path));
}

/** The children of a path at which a template begins, unless the table implies them. */
export function templateRoots(tree: Tree, parent: string): readonly string[] {
  const { zones } = tree.holding;
  if (!zones.hasOpenTemplates) return [];
  return zones
    .templatesBelow(parent, tree.regions)
    .map(({ prefix }) => joinPath(parent, nameOf(prefix)))
    .filter((path) => homesOf(tree, path).length > 0);
}

/** The clusters that accept writes of a path. */
function homesOf(tree: Tree, path: string): readonly string[] {
  const ownership = tree.ownership(path);
  if (ownership.cluster !== undefined) return [ownership.cluster];
  return tree.regions.filter((region) => mayHold(ownership, region));
}

function merged(member: ServingNode, answers: readonly Answer[]): WholeNames {
  // A mirror has reached the answer's position, and shows one state where a union would mix two.
  const lacked = (parent: string): readonly Answer[] =>
    answers.filter(({ path }) => parentOf(path) === parent && !isMirrored(member.tree, path));
  const union = (own: Iterable<string>, parent: string): string[] => {
    const others = lacked(parent).flatMap(({ names, cluster }) =>
      names.filter((name) => homesOf(member.tree, joinPath(parent, name)).includes(cluster)),
    );
    return [...new Set([...own, ...others])].sort();
  };
  return {
    positions: answers.map(({ position }) => position),
    childNames(parent) {
      const own = member.tree.childNames(parent);
      return lacked(parent).length === 0 ? own : union(own, parent);
    },
    children(parent, { after = "", limit = Infinity } = {}) {
      const own = member.tree.children(parent, { after, limit });
      if (own === undefined) return undefined;
      const cut = [own, ...lacked(parent)].filter(({ more }) => more);
      const [last] = cut.map(({ names }) => names.at(-1) ?? "").sort();
      const names = union(own.names, parent).filter((it) => it > after && it <= (last ?? it));
      return { names: names.slice(0, limit), more: last !== undefined || names.length > limit };
    },
  };
}

/** Adds to a list the positions of other clusters that it reflects, for the causal token. */
export function withPositions(
  list: Encodable<IResponse>,
  tree: Tree,
  request: IRequest,
  names: WholeNames | undefined,
): Encodable<IResponse> {
  const mirrored = leftToMirrors(tree, request);
  if (names === undefined && mirrored.length === 0) return list;
  const cursors = mirrored.flatMap(({ cluster }) => tree.cursors().get(cluster) ?? []);
  const positions = [list.positions ?? [], cursors, names?.positions ?? []].flat();
  return { ...list, positions };
}

function isMirrored(tree: Tree, path: string): boolean {
  return tree.holding.has(path) && !tree.copies.hasTorn && !awaitsFirstCopy(tree, path);
}

/** Answers another cluster's question. The caller has waited for a read index. */
export function readAtTemplate(
  tree: Tree,
  { identities, region }: Reader,
  { atTemplate: path, after }: IChildren,
): Encodable<IResponse> {
  const refuse = (code: Refusal["code"], message: string) => ({
    error: encodeRefusal({ code, message }),
  });
  if (!isSuper(identities) || validatePath(path) !== undefined || path === "/")
    return refuse("PERMISSION_DENIED", "only nodes list a template: use `path`");
  if (!homesOf(tree, path).includes(tree.cluster) || tree.holding.zones.isClosed(path))
    return refuse("MOVED", "that zone is changing");
  const children = namesAt(tree, path, after);
  const denial = refuseNames(tree, { path, ...children }, region);
  return denial ? { error: encodeRefusal(denial) } : { index: tree.appliedIndex, children };
}

/** Keeps names from a region that may not read their zone, unless the zone table has them too. */
function refuseNames(
  tree: Tree,
  { path, names }: Pick<Answer, "path" | "names">,
  region: string,
): Refusal | undefined {
  const ownership = tree.ownership(path);
  if (mayHold(ownership, region) || ownership.zone.outside !== "refused") return undefined;
  const implied = new Set(tree.holding.zones.roots(tree.regions));
  if (names.every((name) => implied.has(joinPath(parentOf(path), name)))) return undefined;
  const message = `a residency keeps the names in ${path} out of ${region}`;
  return { code: "RESIDENCY_DENIED", message };
}

function namesAt(tree: Tree, path: string, after: string): Pick<Answer, "names" | "more"> {
  const name = nameOf(path);
  if (name !== regionTemplate) return { names: tree.stat(path) ? [name] : [], more: false };
  const page = tree.children(parentOf(path), { after, limit: childrenMax });
  const names: string[] = [];
  let length = 0;
  for (const each of page?.names ?? []) {
    if (length > answerLengthMax) return { names, more: true };
    names.push(each);
    length += each.length;
  }
  return { names, more: page?.more === true };
}
