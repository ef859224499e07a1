import type { Tree } from "@meridian/tree";
import { must } from "../platform/failure.ts";
import { type Listing, rootOf } from "./catalog.ts";
import type { World } from "./world.ts";

/** Checks that every mirror of a store equals its home, and that only the home has sessions. */
export function checkMirrors(world: World, name: string, { settings, state }: Listing): void {
  const [root, [home]] = [rootOf(name), world.nodesOf(settings.home!)];
  must(home !== undefined, () => `the home of ${name}, "${settings.home}", does not exist`);
  const due = linesOf(home.member.tree, root);
  for (const { member, listeners } of world.nodes) {
    const { tree, place } = member;
    const doors = [...listeners.values()].filter(({ record }) => record.name === name);
    must(doors.length === Number(state === "serving"), () => `${place.node} has the wrong doors`);
    must(!tree.stores.incoming.has(root), () => `${place.node} keeps content for ${name}`);
    const hasSessions = place.cluster !== settings.home && tree.stores.sessionsOf(root).length > 0;
    must(!hasSessions, () => `${place.node} keeps sessions of ${name}`);
    if (!tree.holding.has(root)) continue;
    const found = linesOf(tree, root);
    must(found.join() === due.join(), () => {
      const only = (some: string[], others: string[]) => some.filter((it) => !others.includes(it));
      return `${place.node} has [${only(found, due).join()}], not [${only(due, found).join()}]`;
    });
  }
}

/** Checks that no node keeps anything of a store. Generic commands may own its zone and quota. */
export function checkGone(world: World, name: string, isLittered: boolean): void {
  const root = rootOf(name);
  for (const { member, listeners } of world.nodes) {
    const { tree, place } = member;
    const children = [...tree.childNames(root)].filter((it) => !isLittered || it !== "inner");
    const remains = {
      [`the nodes ${children.join()}`]: children.length > 0,
      sessions: tree.stores.sessionsOf(root).length > 0,
      content: tree.stores.incoming.has(root),
      "a door": [...listeners.values()].some(({ record }) => record.name === name),
      "the zone": !isLittered && tree.ownership(root).zone.prefix === root,
      "the quota": !isLittered && tree.quotas().some(({ path }) => path === root),
    };
    for (const [what, isLeft] of Object.entries(remains))
      must(!isLeft, () => `${place.node} keeps ${what} of the deleted store ${name}`);
  }
}

function linesOf(tree: Tree, path: string): string[] {
  const { data, stat } = tree.get(path) ?? {};
  if (data === undefined || stat === undefined) return [];
  const { version, cversion, mzxid, former, ephemeralOwner, dataLength } = stat;
  const numbers = [version, cversion, former?.mzxid || mzxid, ephemeralOwner, dataLength];
  const text = Buffer.from(data.subarray(0, 32)).toString("hex");
  const below = [...tree.childNames(path)].flatMap((name) => linesOf(tree, `${path}/${name}`));
  return [`${path} ${text} ${numbers.join(" ")} ${tree.nextSequence(path)}`, ...below];
}
