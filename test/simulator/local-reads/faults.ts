import { strike } from "../groups/faults.ts";
import { type Stage, writerRegions } from "../writers/stage.ts";
import type { Setting, Work } from "./work.ts";

/** A fault's target: the owner of a zone, and a region. */
interface Target extends Setting {
  readonly work: Work;
  readonly owner: string;
  readonly region: string;
}

/** Starts a fault. What it returns must run before the links are restored. */
type Fault = (target: Target) => (() => Promise<void>) | void;

/** The faults, by name. */
export const faults: Readonly<Record<string, Fault>> = {
  "region cut": (target) => target.stage.scene.isolate(...within(target, target.region)),
  "partial cut": ({ stage, owner, region }) => {
    stage.scene.link(stage.group(region).names, stage.group(owner).names, { cut: true });
  },
  "one-way cut": ({ stage, draw, owner, region }) => {
    const [from, to] = draw([
      [owner, region],
      [region, owner],
    ] as const);
    for (const a of stage.group(from).names)
      for (const b of stage.group(to).names) stage.scene.network.setLink(a, b, { cut: true });
  },
  // The region hears only a member that its peers have left behind.
  "deposed leader": (target) => strand(target, target.stage.group(target.owner).leader?.place.node),
  "stranded follower": (target) =>
    strand(target, target.stage.group(target.owner).followers[0]?.place.node),
  "lagging follower": ({ stage, draw, work }) => {
    const { place } = writerRegions.flatMap((it) => stage.group(it).followers)[0] ?? {};
    if (place === undefined) return;
    stage.scene.link(
      [place.node],
      stage.group(place.region).names,
      draw([{ delayMs: 300 }, { cut: true }]),
    );
    work.suspect = place;
  },
  "late table": (target) => borrow(target, "late table"),
  "slow link": (target) => borrow(target, "slow link"),
  "leader crash": (target) => borrow(target, "leader"),
  "power cut": (target) => borrow(target, "power cut"),
  pause: (target) => stop(target, target.draw([target.region, target.owner]), "pause"),
  suspension: (target) =>
    stop(target, target.draw([target.region, target.region, target.owner]), "sleep"),
};

/** The servers and clients in a region. */
export function within({ stage }: Setting, region: string): readonly string[] {
  const nodes = stage.scene.topology.filter((it) => it.region === region);
  return [...nodes.map(({ node }) => node), ...clientsIn(region)];
}

/** Has a member begin a new incarnation of its cluster. */
export async function forcePromote(stage: Stage, cluster: string, node: string): Promise<void> {
  const { part } = stage.group(cluster).life(node);
  const request = { region: part.member.place.region, acceptLoss: true };
  const caller = { address: "operator" } as never;
  await stage.done(Promise.resolve(part.services().admin?.forcePromote?.(request, caller)));
}

function clientsIn(region: string): readonly string[] {
  return [`client-${region}`, `reader-${region}`];
}

function borrow(
  { stage, draw, owner, region, tell }: Target,
  fault: Parameters<typeof strike>[1],
): void {
  tell(`it hits ${strike(stage, fault, [owner, region], draw)}`);
}

function strand({ stage, region }: Target, member: string | undefined): void {
  const own = [...stage.group(region).names, ...clientsIn(region)];
  stage.scene.isolate(...own, ...(member === undefined ? [] : [member]));
}

/** Stops one member of a cluster, or all. Clients reach them again before other clusters do. */
function stop(
  { stage, draw, work, region }: Target,
  cluster: string,
  how: "pause" | "sleep",
): () => Promise<void> {
  const [{ scene }, group] = [stage, stage.group(cluster)];
  const one = work.servers.get(cluster) ?? group.leader?.place.node ?? group.names[0]!;
  const nodes = draw([[one], group.names]).filter((node) => group.runs(node));
  const clocks = nodes.map((node) => group.life(node).clock);
  if (cluster === region) work.suspect = { node: one, region };
  for (const clock of clocks) clock[how]();
  for (const node of nodes) scene.isolate(node);
  return async () => {
    for (const clock of clocks) clock.resume();
    scene.link(nodes, [...group.names, ...writerRegions.flatMap(clientsIn)], { cut: false });
    for (let look = 0; look < 3; look += 1) {
      work.readIn(region);
      await scene.run(300);
    }
  };
}
