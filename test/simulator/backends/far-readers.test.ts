/** What readers of a backend's keys are told, in its region, in another one, and at edges. */
import { EdgeObserver } from "@meridian/edge";
import { RegionalMember } from "@meridian/region";
import { type GroupMemberOptions, memberLimits } from "@meridian/replica";
import { codeOf, NodeClock, type Part, Scene, SessionClient } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import {
  Consistency,
  type IChangeFrame,
  type IPosition,
  MeridianError,
  OpenOutcome,
  WatchKind,
} from "@meridian/wire";
import { expect, test } from "vitest";
import { root } from "./backed-region.ts";
import { MemoryBackend } from "./memory-backend.ts";

const [key, apart] = [`${root}/a`, "/regions/eu-west/apart"];
const plans = [
  { cluster: "eu-west", voters: 3 },
  { cluster: "us-west", voters: 3 },
] as const;

function startEdge(scene: Scene, region: string): string {
  const [node, { topology, random }] = [`edge ${region}`, scene];
  scene.join(node);
  const place = {
    node,
    region,
    upstreams: [region],
    topology,
    follow: scene.follow(node),
    operate: scene.operate(node),
  };
  const rest = { version: "0.0.0", log: silentLog, limits: memberLimits, memoryBytes: () => 0 };
  const clock = new NodeClock(scene.clock, 777_777);
  scene.network.serve(node, new EdgeObserver({ ...place, ...rest, clock, random }).services());
  return node;
}

async function started() {
  const scene = new Scene(1, plans);
  const backend = new MemoryBackend(scene.clock, "first", false);
  backend.put(key, "0");
  const make = (options: GroupMemberOptions): Part => {
    const { node, cluster } = options.place;
    const backends = cluster === "eu-west" ? [{ system: backend.at(root) }] : [];
    const region = new RegionalMember({ ...options, backends, follow: scene.follow(node) });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const groups = [await scene.group(plans[0], { make }), await scene.group(plans[1], { make })];
  for (const group of groups) await group.led();
  const edges = plans.map(({ cluster }) => startEdge(scene, cluster));
  await scene.run(5_000);
  const nodes = [...groups.flatMap(({ names }) => names), ...edges];
  let clients = 0;
  /** Sends a request to every node, each on a connection of its own. */
  const askAll = async (requestAt: (place: number) => Parameters<SessionClient["ask"]>[0]) => {
    const asked = [];
    for (const [place, node] of nodes.entries()) {
      const client = new SessionClient(scene, `client ${(clients += 1)}`, 0);
      await client.open(node);
      const pending = client.ask(requestAt(place));
      await scene.answered(pending);
      asked.push({ client, pending });
    }
    return asked;
  };
  const missWrites = async (): Promise<void> => {
    backend.setAway(true);
    for (const value of ["1", "2"]) backend.put(key, value);
    backend.compact();
    backend.setAway(false);
    await scene.run(3_000);
  };
  return { scene, backend, nodes, askAll, missWrites, all: <T>(it: T) => nodes.map(() => it) };
}

test("the age of a read includes the time without news from the authority", async () => {
  const { scene, backend, askAll, all } = await started();
  const read = async (path: string, maxStalenessMs: number) => {
    const request = { exists: { path }, consistency: Consistency.EVENTUAL, maxStalenessMs };
    return (await askAll(() => request)).map(({ pending }) => pending);
  };
  expect((await read(key, 3_000)).map(codeOf)).toEqual(all(""));
  backend.setAway(true);
  backend.put(key, "1");
  await scene.run(10_000);
  for (const { response } of await read(key, 0)) {
    expect(response?.stalenessMs).toBeGreaterThanOrEqual(10_000);
    expect(response?.stalenessMs).toBeLessThan(13_000);
  }
  expect((await read(key, 3_000)).map(codeOf)).toEqual(all("STALE"));
  expect((await read(apart, 3_000)).map(codeOf)).toEqual(all(""));
  backend.setAway(false);
  await scene.run(4_000);
  expect((await read(key, 3_000)).map(codeOf)).toEqual(all(""));
});

test("a gap ends the watches of its keys everywhere, once", async () => {
  const { scene, nodes, askAll, missWrites, all } = await started();
  const watch = async (path: string, from: readonly (readonly IPosition[])[] = []) => {
    const asked = await askAll((at) => ({
      watch: { path, kind: WatchKind.PERSISTENT, from: from[at] },
    }));
    await scene.run(100);
    const ends = () =>
      asked.map(({ client, pending }) => {
        const { error } = client.events.at(-1) ?? {};
        return error === undefined ? codeOf(pending) : MeridianError.fromWire(error).code;
      });
    return { ends, positions: asked.map(({ client }) => client.events[0]?.positions ?? []) };
  };
  const [before, other] = [await watch(key), await watch(apart)];
  await missWrites();
  expect([before.ends(), other.ends()]).toEqual([all("COMPACTED"), all("")]);
  expect((await watch(key, before.positions)).ends()).toEqual(all("COMPACTED"));
  const after = await watch(key);
  expect((await watch(key, after.positions)).ends()).toEqual(all(""));
  // New streams from the home name the gap again.
  scene.link(nodes.slice(0, 3), nodes.slice(3), { cut: true });
  await scene.run(3_000);
  scene.heal();
  await scene.run(5_000);
  expect(after.ends()).toEqual(all(""));
});

test("a change stream does not pass a gap without a new snapshot", async () => {
  const { scene, nodes, missWrites, all } = await started();
  scene.join("reader");
  const follow = async (prefix: string, from: readonly (IPosition | undefined)[] = []) => {
    const streams = nodes.map((node, place) => {
      const seen = { frames: [] as IChangeFrame[], isClosed: false };
      const stream = scene.follow("reader")(node)({
        onFrame: (frame) => void seen.frames.push(frame),
        onClose: () => void (seen.isClosed = true),
      });
      stream.send({ open: { prefixes: [prefix], from: from[place] }, creditBytes: 1e6 });
      return seen;
    });
    await scene.run(500);
    return streams;
  };
  const [inside, outside] = [await follow(root), await follow(apart)];
  await missWrites();
  const last = inside.map(({ frames }) => frames.findLast((it) => it.bookmark)?.bookmark?.position);
  const resumed = await follow(root, last);
  expect(resumed.map(({ frames }) => frames[0]?.opened?.outcome)).toEqual(
    all(OpenOutcome.COMPACTED),
  );
  const closed = [inside, outside, resumed].map((some) => some.map(({ isClosed }) => isClosed));
  expect(closed).toEqual([all(true), all(false), all(false)]);
});
