import { electionTiming, GlobalMember, type GroupRank } from "@meridian/global";
import { Scene, SessionClient } from "@meridian/replica/harness";

const names = ["primary", "secondary", "third"] as const;

/** The voters of each site, and whether the third has witnesses. */
export const layouts = {
  three: { voters: [1, 1, 1], witness: false },
  witness: { voters: [1, 1, 1], witness: true },
  several: { voters: [3, 3, 1], witness: true },
};

/**
 * A global tier whose primary leads, at round trips of 90 ms to the secondary and 20 to the third
 * site. A client at the secondary writes every 50 ms while `load` runs.
 */
export async function sites(
  layout: keyof typeof layouts,
  seed: number,
  failbackMs?: number,
  addedAtFirstMs = 0,
) {
  const { voters, witness } = layouts[layout];
  const groups = names.map((name, rank) => {
    return { name, region: name, voters: voters[rank]!, witness: witness && rank === 2 };
  });
  const plan = { cluster: "global", voters: 0, groups };
  const scene = new Scene(seed, [plan]);
  const of = (site: string) => scene.topology.flatMap((it) => (it.region === site ? it.node : []));
  const slow = (addedMs: number): void => {
    scene.link(of("primary"), of("secondary"), { delayMs: 45 + addedMs / 2 });
    scene.link(of("primary"), of("third"), { delayMs: 10 + addedMs / 2 });
  };
  slow(addedAtFirstMs);
  scene.link(of("secondary"), of("third"), { delayMs: 52 });
  const group = await scene.group(plan, {
    make: (options) => {
      const timing = electionTiming(names.findIndex((it) => it === options.group) as GroupRank);
      const operate = scene.operate(options.place.node);
      return new GlobalMember({ ...options, timing, operate, failbackMs });
    },
  });
  await group.led();
  const client = new SessionClient(scene, "client", 7, 60_000);
  await client.open(of("secondary")[0]!);
  await scene.answered(client.create("/global/a"));
  const open: ReturnType<typeof client.set>[] = [];
  /** Returns the longest time without an acknowledged write. */
  const load = async (forMs: number): Promise<number> => {
    let [answeredAtMs, pauseMs] = [0, 0];
    for (let atMs = 0; atMs < forMs; atMs += 25) {
      if (atMs % 50 === 0) open.push(client.set("/global/a", "x"));
      await scene.run(25);
      pauseMs = Math.max(pauseMs, atMs - answeredAtMs);
      for (; open[0]?.response !== undefined; open.shift()) {
        if (open[0].response.error) throw new Error(open[0].response.error.message);
        answeredAtMs = atMs;
      }
    }
    return pauseMs;
  };
  await load(2_000 + scene.random() * 300);
  const term = () => group.leader?.replica.soft.term ?? NaN;
  return { scene, group, of, slow, load, term, site: () => group.leader?.place.region };
}
