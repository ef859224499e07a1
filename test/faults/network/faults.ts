import { setTimeout as sleep } from "node:timers/promises";

import { until } from "../../system/support/condition.ts";
import type { Deployment } from "./deployment.ts";
import type { NameServer } from "./name-server.ts";
import { clients, hostOf, nodes, nodesOf, sites, spare } from "./sites.ts";

/** What a fault works with. */
export interface Scene {
  readonly deployment: Deployment;
  readonly names: NameServer;
  /** The region that leads the global tier. */
  readonly leading: string;
  /** One of the other regions. */
  readonly other: string;
  readonly holdMs: number;
  /** Waits until the SDK's clients are served. Those of the doors need DNS to dial. */
  readonly untilSdkServed: (when: string) => Promise<void>;
}

/** How long DNS keeps an old address after a node has started at a new one. */
const staleMs = 10_000;

/** The faults by name. Each has ended when its promise resolves. */
export const faults: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "swapped-addresses"({ deployment, leading, other }) {
    const [ours, theirs] = [nodesOf(leading), nodesOf(other)];
    for (const node of [...ours, ...theirs]) await deployment.kill(node);
    deployment.swap(ours[0], theirs[0]);
    deployment.swap(ours[1], theirs[1]);
    for (const node of [...ours, ...theirs]) deployment.start(node);
    await deployment.untilStarted();
    await sleep(staleMs);
    deployment.publish();
  },

  async "stale-dns"({ deployment, leading, untilSdkServed }) {
    const [, leader] = nodesOf(leading);
    await using _ = await deployment.cut([leader], sites);
    await deployment.kill(leader);
    deployment.swap(leader, spare);
    deployment.start(leader);
    await deployment.untilStarted();
    await sleep(staleMs);
    await untilSdkServed("while DNS is stale");
    deployment.publish();
  },

  async "slow-dns"({ deployment, names, leading, untilSdkServed }) {
    using _ = hinder(names, nodes, 3_000);
    for (const node of nodesOf(leading)) {
      await deployment.kill(node);
      deployment.start(node);
    }
    await deployment.untilStarted();
    await untilSdkServed("after a restart, while DNS is slow");
  },

  async "silent-dns"(scene) {
    const warnings = (): number => scene.deployment.countLogged("cannot resolve");
    const earlier = warnings();
    using _ = hinder(scene.names, nodes, Infinity);
    await cutForAWhile(scene, nodes, nodes);
    await scene.untilSdkServed("after a cut, while DNS is silent");
    await until("a log names DNS", 20_000, () => warnings() > earlier || undefined);
  },

  async "lost-region"(scene) {
    using _ = hinder(scene.names, nodesOf(scene.leading), Infinity);
    await cutForAWhile(scene, nodesOf(scene.leading), outside(scene.leading));
  },

  "partial-cut": (scene) => cutForAWhile(scene, nodesOf(scene.leading), nodesOf(scene.other)),

  "cut-outbound": (scene) => {
    return cutForAWhile(scene, nodesOf(scene.leading), outside(scene.leading), true);
  },

  "cut-inbound": (scene) => {
    return cutForAWhile(scene, outside(scene.leading), nodesOf(scene.leading), true);
  },

  "cut-clients": (scene) => cutForAWhile(scene, [clients], nodesOf(scene.leading)),

  async "slow-disk"({ deployment, leading, holdMs }) {
    await using _ = deployment.slowDisk(nodesOf(leading)[1], 800);
    await sleep(2 * holdMs);
  },
};

/** The nodes of the other regions. */
function outside(region: string): readonly string[] {
  return nodes.filter((node) => !nodesOf(region).includes(node));
}

async function cutForAWhile(
  { deployment, holdMs }: Scene,
  senders: readonly string[],
  receivers: readonly string[],
  isOneWay = false,
): Promise<void> {
  await using _ = await deployment.cut(senders, receivers, { isOneWay });
  await sleep(holdMs);
}

/** Holds up the answers for some nodes, until disposal. That throws if no query came. */
function hinder(names: NameServer, about: readonly string[], delayMs: number): Disposable {
  const { hindered } = names;
  for (const node of about) names.delaysMs.set(hostOf(node), delayMs);
  return {
    [Symbol.dispose]() {
      names.delaysMs.clear();
      if (names.hindered === hindered) throw new Error("no query met the fault of DNS");
    },
  };
}
