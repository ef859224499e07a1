/** What the table of behaviours means for a recipe's call. */
import { hasCode, MeridianError } from "@meridian/wire";
import { behaviourOf, kindOf, type Use } from "@meridian/zones";
import type { RecipeContext } from "../recipe-context.ts";

type Routed = Pick<RecipeContext, "router">;

const subjects: Partial<Record<Use, string>> = {
  "counter-add": "counters",
  "counter-set": "setting a counter",
  "double-barrier": "double barriers",
  "persistent-node": "persistent znodes",
  discovery: "the registration of services",
};

/**
 * Requires a zone that supports a use on a healthy day.
 * @throws {MeridianError} with the table's code, and its remedy.
 */
export function requireUse({ router }: Routed, path: string, use: Use): void {
  const policy = router.policyOf(path);
  const behaviour = behaviourOf(use, policy, false);
  if (behaviour.kind !== "refused") return;
  const zone = `the ${kindOf(policy)} zone ${policy.prefix}, with the policy ${policy.conflict}`;
  const what = subjects[use] ?? `${use}s`;
  const message = `${path} is in ${zone}, which does not support ${what}: ${behaviour.remedy}`;
  throw new MeridianError(behaviour.code, message);
}

/** Whether a region that is cut off takes the writes of a use provisionally. */
export function mayBeProvisional({ router }: Routed, path: string, use: Use): boolean {
  return behaviourOf(use, router.policyOf(path), true).kind === "provisional";
}

/**
 * The refusal for a use whose step has failed because the home cannot be reached. Undefined after
 * another error, and in an eventual zone, where another region takes over.
 */
export function refusalOf(
  { router }: Routed,
  path: string,
  use: Use,
  error: unknown,
): MeridianError | undefined {
  // A region that stands in for the home gets no further before the partition ends.
  if (hasCode(error, "STALE") && router.isStandingIn(path)) return error as MeridianError;
  if (!hasCode(error, "GLOBAL_UNAVAILABLE", "REGION_UNAVAILABLE")) return undefined;
  const behaviour = behaviourOf(use, router.policyOf(path), true);
  if (behaviour.kind !== "refused") return undefined;
  const { code, description, retryAfterMs } = error as MeridianError;
  const message = `${path} was not changed: ${description}; ${behaviour.remedy}`;
  return new MeridianError(code, message, { cause: error, retryAfterMs });
}
