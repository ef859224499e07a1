import type { SettledState } from "../../operations/receipt.ts";
import type { Done } from "../../operations/result.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";

/** Options for an update of a counter, a set or a map. */
export interface UpdateOptions extends WaitOptions {
  /** Whether the call returns an `Update`, which says how it was applied. */
  readonly withReceipt?: boolean | undefined;
}

/** Options that ask for an `Update`. */
export type WithReceipt = UpdateOptions & { readonly withReceipt: true };

/** How an update of a counter, a set or a map was applied. */
export interface Update {
  /**
   * `exact`: in one order with all other updates. `merged`: in an eventual zone, by one region,
   * which may not have seen the others' latest updates. `provisional`: by a region that is cut off,
   * which submits it after the partition.
   */
  readonly kind: "exact" | "merged" | "provisional";
  /** The final outcome. It is "COMMITTED" at once, unless `kind` is provisional. */
  readonly settled: Promise<SettledState>;
}

/** An update may need a read and retries, so its deadline is this multiple of an operation's. */
const deadlineFactor = 3;

/** The time that an update may take. */
export class UpdateLimit extends WaitLimit {
  /** Whether the caller allows more than the default, and so waits for a home that is cut off. */
  readonly isPatient: boolean;

  constructor(context: RecipeContext, path: string, options: WaitOptions) {
    const usualMs = deadlineFactor * context.deadlineMs;
    const { signal, deadlineMs = usualMs } = options;
    super(context.runtime, path, { signal, deadlineMs });
    this.isPatient = deadlineMs > usualMs;
  }
}

/** Describes an update by its write. `write` is undefined if the update needed none. */
export function updateOf(
  { router }: Pick<RecipeContext, "router">,
  path: string,
  write: Done | undefined,
): Update {
  const final = router.policyOf(path).consistency === "eventual" ? "merged" : "exact";
  return {
    kind: write?.receipt.provisional === true ? "provisional" : final,
    get settled() {
      return write?.settled ?? Promise.resolve("COMMITTED" as const);
    },
  };
}
