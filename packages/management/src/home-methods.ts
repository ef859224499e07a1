import { type HomeRecord, HomeRegistry } from "@meridian/client/procedures";
import type { ManagementHandlers } from "@meridian/transport";
import { type Encodable, type IHome, MeridianError } from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { CallerTree } from "./caller-tree.ts";

const pageMax = 1_000;

/** The Admin service's methods for entities with a home region. */
export function homeMethods(
  context: TreeContext,
): Pick<ManagementHandlers, "listHomes" | "getHome" | "createHome" | "moveHome"> {
  return {
    async listHomes({ directory, home, limit, after, options }, caller) {
      const tree = new CallerTree(context, caller, options);
      const page = {
        home: home || undefined,
        startAfter: after,
        limit: Math.min(limit || pageMax, pageMax),
      };
      const { records, next, isMixed } = await registryOf(context, tree, directory).list(page);
      return { homes: records.map(homeOf), next, isMixed, mirrorAgeMs: tree.stalenessMs };
    },
    async getHome({ directory, id, options }, caller) {
      const tree = new CallerTree(context, caller, options);
      return homeOf(await registryOf(context, tree, directory).show(id));
    },
    async createHome({ directory, id, home, options }, caller) {
      const tree = new CallerTree(context, caller, options);
      const region = home || tree.ownRegion;
      if (region === undefined) throw noHome();
      return homeOf(await registryOf(context, tree, directory).create(id, { region }));
    },
    async moveHome({ directory, id, home, options }, caller) {
      if (home === "") throw noHome();
      const registry = registryOf(context, new CallerTree(context, caller, options), directory);
      const { home: from } = await registry.show(id);
      return { from, home: homeOf(await registry.move(id, home)) };
    },
  };
}

function registryOf(
  { clock, randomBytes }: TreeContext,
  tree: CallerTree,
  path: string,
): HomeRegistry {
  const { region, directory } = tree;
  return new HomeRegistry(
    {
      client: tree,
      router: { region, regions: directory.regions, policyOf: (it) => tree.policyOf(it) },
      runtime: { nowMs: () => clock.nowMs(), randomBytes },
      async countBound(root) {
        return (await tree.read(root, { descendants: { path: root, withBound: true } })).count;
      },
    },
    path,
  );
}

function noHome(): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", "home is empty: name a region");
}

function homeOf({ path, ...record }: HomeRecord): Encodable<IHome> {
  return { ...record, dataPath: path };
}
