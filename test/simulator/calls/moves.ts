import { ClientProcess } from "../platform/client-process.ts";
import { between, oneOf } from "../platform/shape.ts";
import { EtcdStore } from "./etcd-store.ts";
import type { World } from "./world.ts";

const name = "shop";
const bounds = { deadlineMs: 30_000 };

/** Creates a store in the global tier, and waits until every site has its door. */
export async function createStore(world: World): Promise<EtcdStore> {
  const { scene, sites } = world;
  world.join("operator", "apac");
  const channel = scene.network.openChannel("operator", sites[0]!.name);
  const request = { store: { name, protocol: "etcd", home: "global" } };
  await scene.clock.settled(channel.admin("createStore", request, bounds));
  channel.close();
  const store = new EtcdStore(world, `/stores/${name}`, true);
  await scene.until("all doors are open", () => sites.every(({ node }) => store.doorAt(node)));
  world.counter.count("recorded stores");
  return store;
}

/** Moves the store once or twice, while its clients go on. */
export async function moveStore(world: World, { root }: EtcdStore): Promise<void> {
  const { scene, random } = world;
  const operator = new ClientProcess(scene, "operator", "apac", { ended: () => undefined });
  const endpoints = world.sites.map((site) => site.name);
  await scene.clock.settled(operator.connect(endpoints, 20_000));
  world.fault.begun.abort();
  let home = "global";
  for (let moves = between(random, 1, 3); moves > 0; moves -= 1) {
    const others = ["global", ...scene.regions].filter((it) => it !== home);
    home = oneOf(random, others);
    world.announce(`the store moves to ${home}`);
    await scene.clock.settled(operator.client.zones.move(root, home, bounds));
    world.announce("the store has moved");
    await scene.run(between(random, 0, 1_000));
  }
  await scene.clock.settled(operator.client.close());
}
