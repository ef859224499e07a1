import { hasCode, MeridianError, type OperationOptions } from "@meridian/wire";
import { zonesPath } from "@meridian/zones";
import type { HomeMoveOptions, PlatformAccess, RegionRemovalOptions } from "@meridian/zoning";
import { existsDraft } from "./operations/draft.ts";
import { draftRequest } from "./operations/request.ts";
import type { Source } from "./operations/result.ts";
import { checkOptions } from "./option-check.ts";
import { optionNames } from "./option-names.ts";
import type { RecipeContext } from "./recipes/recipe-context.ts";
import { Backoff } from "./recipes/waiting/backoff.ts";

const checks = {
  operation: (options: OperationOptions) => checkOptions(options, optionNames.operation),
  move: (options: HomeMoveOptions) => checkOptions(options, optionNames.move),
  removal: (options: RegionRemovalOptions) => checkOptions(options, optionNames.removal),
};

/** Lets `Zones`, `Regions` and `Groups` reach the platform by a client's sessions. */
export function accessOf({ client, router, runtime, topology }: RecipeContext): PlatformAccess {
  const reading = ({ deadlineMs, signal }: OperationOptions) => {
    const draft = () => existsDraft(zonesPath);
    const consistency = "strict" as const;
    return { path: zonesPath, consistency, maxStalenessMs: undefined, deadlineMs, signal, draft };
  };
  const reach = async (options: OperationOptions): Promise<Source | undefined> => {
    try {
      return (await router.readOwner(reading(options))).stream;
    } catch (error) {
      // A denial is an answer too. The request itself is authorized by other rules.
      if (!hasCode(error, "PERMISSION_DENIED")) throw error;
      return undefined;
    }
  };
  return {
    client,
    directory: router,
    runtime,
    backoff: () => new Backoff(runtime),
    checkOptions: (kind, options) => checks[kind](options),
    askOwner: (request, options) =>
      router.readOwner({ ...reading(options), draft: () => ({ ...draftRequest(), ...request }) }),
    async reachOwner(options) {
      const first = await reach(options);
      // After a follower's answer, the client replaces that stream with one to the leader.
      return first?.welcome?.leader === first?.servedBy?.node ? first : await reach(options);
    },
    async awaitTable(cluster, options) {
      const asked = { ...reading(options), consistency: "eventual" } as const;
      await router.askCluster(cluster, asked);
    },
    async followZones({ deadlineMs, signal }) {
      try {
        const regional = { deadlineMs, signal, consistency: "regional" } as const;
        await topology.reach((await client.get(zonesPath, regional)).stat.version);
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        await topology.refresh();
      }
    },
  };
}
