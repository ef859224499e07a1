import { type SendingOptions, sendContent, type StoreContent } from "@meridian/admin";
import { servicesAt } from "@meridian/doors/harness";
import { sleep } from "@meridian/serving";
import { hasDoors } from "@meridian/tree";
import type { GroupPlan, Part } from "@meridian/replica/harness";
import { portInUse } from "@meridian/transport";
import type { IRestoreStoreResponse, IStore, IStoresResponse } from "@meridian/wire";
import { a, b, staged } from "../zones/staged.ts";

/** The port that no node can open. */
export const busyPort = 2_009;

/** Makes a member report the doors that a server would open. */
export function withDoors(part: Part, hasTls = false): Part {
  const doors = () => {
    const all = part.member.tree.stores.records.filter(hasDoors).map((record) => {
      return {
        ...record,
        store: record.name,
        address: `door:${record.port}`,
        reason: portInUse(record.port),
      };
    });
    const closed = all.filter(({ port }) => port === busyPort);
    return {
      doors: all.filter((it) => !closed.includes(it)),
      closed,
      lacksTls: !hasTls,
      firstPort: 2_000,
      lastPort: busyPort,
    };
  };
  const services = () => {
    const own = part.services();
    return { ...own, admin: { ...own.admin!, doors } };
  };
  return { member: part.member, services, stop: () => part.stop() };
}

/** The smallest platform, and an operator of its stores. */
export async function storeStage(
  wrap: (part: Part) => Part = withDoors,
  groups: readonly GroupPlan[] = [],
  shape: Parameters<typeof staged>[1] = {},
) {
  const made = await staged(undefined, { wrap, groups, ...shape });
  const { stage, done } = made;
  const channel = stage.scene.network.openChannel("operator", stage.group(b).names[0]!);
  const send = <T = IStore>(method: Parameters<typeof channel.admin>[0], request: object) =>
    channel.admin(method, request, { deadlineMs: 30_000 }) as Promise<T>;
  let restores = 0;
  return {
    ...made,
    send,
    create: (name: string, more: Partial<IStore> = {}) =>
      done(send("createStore", { store: { name, protocol: "etcd", home: a, ...more } })),
    set: (name: string, values: Partial<IStore>) =>
      done(send("setStore", { store: { name, ...values }, fields: Object.keys(values) })),
    remove: (name: string, deleteData: boolean) => done(send("removeStore", { name, deleteData })),
    list: async () => (await done(send<IStoresResponse>("stores", { withRemoved: true }))).stores,
    restore: (name: string, content: StoreContent, more: Partial<SendingOptions> = {}) =>
      sendContent(content, {
        name,
        id: `restore-${(restores += 1)}`,
        call: (request) => send<IRestoreStoreResponse>("restoreStore", request),
        pause: (ms) => sleep(stage.scene.clock, ms),
        ...more,
      }),
    etcd: (name: string, home = a) =>
      servicesAt(stage.group(home), stage.group(home).leader!, `/stores/${name}`),
    treeOf: (cluster: string) => stage.group(cluster).leader!.tree,
  };
}
