import {
  awaitEntry,
  changeQuota,
  enforcementMs,
  quotaUsages,
  type QuotaUsageOptions,
  removeKnownQuota,
  uncoveredZones,
} from "@meridian/admin";
import { addressFor, sleep } from "@meridian/serving";
import type { Caller, ManagementHandlers } from "@meridian/transport";
import { AdminService, MeridianError } from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { CallerTree } from "./caller-tree.ts";
import { askAs } from "./passed-call.ts";

/** Fraction of a caller's deadline that a wait may use. The rest is for the response. */
const waitShare = 0.5;
/** Deadline for each member's count. */
const answerMs = 2_000;

/** The Admin service's methods for quotas. */
export function quotaMethods(
  context: TreeContext,
): Pick<ManagementHandlers, "listQuotas" | "setQuota" | "removeQuota"> {
  const { clock, topology } = context;
  return {
    async listQuotas(_, caller) {
      const found = await quotaUsages({ nodes: topology() }, askingAs(context, caller));
      const quotas = found.quotas.map(({ path, nodesMax, bytesMax, ...usage }) => {
        return { ...usage, quota: { path, nodesMax, bytesMax } };
      });
      return { quotas, unreachable: found.unreachable };
    },
    async setQuota({ quota: given, liftNodes, liftBytes, waitMs, options }, caller) {
      if (given === undefined) throw new MeridianError("BAD_ARGUMENTS", "quota is required");
      const { path } = given;
      const nodesMax = boundOf(given.nodesMax, liftNodes);
      const bytesMax = boundOf(given.bytesMax, liftBytes);
      if ((nodesMax ?? bytesMax) === undefined)
        throw new MeridianError("BAD_ARGUMENTS", "set or lift nodes_max, bytes_max or both");
      const tree = new CallerTree(context, caller, options);
      const { directory } = tree;
      const change = await changeQuota(tree, { path, nodesMax, bytesMax }, directory.regions);
      const notEnforcedBy = await awaitEntry(change.quotas, path, {
        ...askingAs(context, caller),
        topology: { nodes: topology() },
        directory,
        waitMs: Math.min(waitMs || enforcementMs, waitShare * (caller.deadlineMs ?? Infinity)),
        nowMs: () => clock.nowMs(),
        sleep: (ms) => sleep(clock, ms).then(() => caller.signal.throwIfAborted()),
      });
      const uncovered = uncoveredZones(path, directory, change.quotas);
      return { ...change, notEnforcedBy, uncovered };
    },
    async removeQuota({ path, options }, caller) {
      return { quotas: await removeKnownQuota(new CallerTree(context, caller, options), path) };
    },
  };
}

function boundOf(bound: number, isLifted: boolean): number | undefined {
  if (!isLifted) return bound || undefined;
  if (bound === 0) return Infinity;
  throw new MeridianError("BAD_ARGUMENTS", "a bound cannot be both set and lifted");
}

/** A member reports only the quotas that its caller may read, so it must see the real caller. */
function askingAs(context: TreeContext, caller: Caller): QuotaUsageOptions {
  const { region } = context.self;
  return {
    region,
    deadlineMs: Math.min(answerMs, (waitShare / 2) * (caller.deadlineMs ?? Infinity)),
    openChannel(address) {
      const { cluster = "" } =
        context.topology().find((it) => addressFor(it, region) === address) ?? {};
      const call = [AdminService.quotas, {}] as const;
      return {
        quotas: (bounds) => askAs(context, { cluster, address }, caller, call, bounds),
        close: () => undefined,
      };
    },
  };
}
