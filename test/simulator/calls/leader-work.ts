import type { Answer } from "../doors/etcd-client.ts";
import { oneOf } from "../platform/shape.ts";
import { EtcdStore } from "./etcd-store.ts";
import type { World } from "./world.ts";

const root = { certified: "root" };

/**
 * Changes something at any site, and at once watches at the leader. A follower may answer before
 * the leader has applied the change, but the leader's watch must not show that.
 */
export async function leaderWork(world: World): Promise<void> {
  const store = new EtcdStore(world, "/global/guarded", false);
  const site = world.sites[0]!;
  for (const name of ["root", "guest"]) {
    await store.call(site, "Auth/UserAdd", { name, options: { no_password: true } });
    await store.call(site, "Auth/RoleAdd", { name });
    await store.call(site, "Auth/UserGrantRole", { user: name, role: name });
  }
  await store.call(site, "Auth/AuthEnable", {});
  world.repeat("watches after writes", () => watchAfterPut(world, store));
  world.repeat("watches after permissions", () => watchAfterPermissions(world, store));
}

async function watchAfterPut(world: World, store: EtcdStore): Promise<void> {
  const value = world.nextValue();
  const key = Buffer.from(`key-${value.slice(1, -1)}`);
  const put = { method: "KV/Put", request: { key, value: Buffer.from(value) } };
  const answers = await watchAfter(world, store, put, key, "root");
  if (answers === undefined) return;
  world.counter.count("watches after a write");
  if (answers.some(({ events }) => events.length > 0))
    world.report("leader behind a write", `a watch reports ${value} from before its start`);
}

async function watchAfterPermissions(world: World, store: EtcdStore): Promise<void> {
  const key = Buffer.from(`key-${world.nextValue().slice(1, -1)}`);
  const changes = [
    { method: "Auth/RoleGrantPermission", request: { name: "guest", perm: { key } } },
    { method: "Auth/RoleRevokePermission", request: { role: "guest", key } },
  ];
  for (const change of changes) {
    const [first] = (await watchAfter(world, store, change, key, "guest")) ?? [];
    if (first === undefined) return;
    world.counter.count("watches after a permission");
    if (first.canceled === (change === changes[0]))
      world.report("leader behind a write", `a watch of ${String(key)} ignores ${change.method}`);
  }
}

/** Returns the answers of the watch, or undefined unless one member has led throughout. */
async function watchAfter(
  world: World,
  store: EtcdStore,
  { method, request }: { readonly method: string; readonly request: object },
  key: Buffer,
  user: string,
): Promise<readonly Answer[] | undefined> {
  const { leader } = world.tier;
  const [site, term] = [world.siteOf(leader?.place.node), leader?.replica.soft.term];
  const { kind } = await store.call(oneOf(world.random, world.sites), method, request, root);
  const etcd = site && store.connect(site, user);
  if (kind !== "done" || site === undefined || etcd === undefined) return undefined;
  const answers: Answer[] = [];
  const onAnswer = (answer: Answer): void => void answers.push(answer);
  site.enter(() =>
    etcd.stream("Watch/Watch", onAnswer, () => undefined)({ create_request: { key } }),
  );
  await world.sleep(2 * world.tripMs);
  site.enter(() => etcd.close());
  return world.tier.leader?.replica.soft.term === term ? answers : undefined;
}
