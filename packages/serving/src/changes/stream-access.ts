import type { Caller } from "@meridian/transport";
import {
  type Change,
  isAdministrator,
  isWithin,
  type Transaction,
  type Tree,
} from "@meridian/tree";
import type { IOpenChanges } from "@meridian/wire";
import { identitiesOf, isUnguarded } from "../access/identities.ts";
import {
  hiddenBy,
  isOpenToAll,
  type Reader,
  refuseIncomplete,
  refusePast,
} from "../access/visibility.ts";
import type { Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";

/**
 * Applies the visibility rule to one change stream. Unless the stream asks to skip hidden znodes,
 * it is complete: it either delivers every znode allowed in its region or ends with a refusal.
 */
export class StreamAccess implements Reader {
  readonly address: string;
  readonly identities: readonly string[];
  readonly region: string;
  readonly isExempt: boolean;
  readonly isCopying: boolean;
  /** The paths that the stream follows. */
  readonly roots: readonly string[];
  readonly #skipsHidden: boolean;
  /** A store's secrets are not its data, but a backup without them would restore an open store. */
  readonly #skipsSecrets: boolean;

  constructor(caller: Partial<Caller>, open: IOpenChanges) {
    this.address = caller.address ?? "";
    // Only the platform's own nodes accept compressed frames.
    this.identities = identitiesOf(caller, open.unpacks);
    this.region = regionOf(caller, open.region);
    this.isExempt = !open.skipsHidden && (isUnguarded(caller) || isAdministrator(this.identities));
    this.isCopying = open.takesInventory || this.identities.includes("super:node");
    this.roots = open.prefixes.length === 0 ? ["/"] : open.prefixes;
    this.#skipsHidden = open.skipsHidden;
    this.#skipsSecrets = open.skipsHidden || !open.takesInventory;
  }

  /** Whether nothing but a residency can hide a znode from the caller. */
  seesAll({ stores }: Tree): boolean {
    if (!this.isExempt || stores.guard?.hasAccounts !== true) return this.isExempt;
    return this.isCopying && isAdministrator(this.identities);
  }

  /** The part of a transaction that the caller may see; undefined if there is none. */
  pass(tree: Tree, transaction: Transaction): Transaction | Refusal | undefined {
    const past =
      tree.stores.guard && refusePast(tree, this, transaction.changes, transaction.timeMs);
    if (past !== undefined) return past;
    const changes = this.select(tree, transaction.changes);
    if (changes === transaction.changes) return transaction;
    if ("code" in changes) return changes;
    return changes.length === 0 ? undefined : { ...transaction, changes };
  }

  /** The changes that the caller may see. Returns the input array if all of them are visible. */
  select(tree: Tree, changes: readonly Change[]): readonly Change[] | Refusal {
    if ((this.seesAll(tree) && !tree.isRestricted) || isOpenToAll(tree, changes)) return changes;
    const shown: Change[] = [];
    for (const change of changes) {
      const cause = hiddenBy(tree, this, "changes", change);
      if (cause === undefined) shown.push(change);
      else if (
        cause !== "residency" &&
        !(cause === "secret" ? this.#skipsSecrets : this.#skipsHidden)
      ) {
        return refuseIncomplete(
          this.roots.find((root) => isWithin(change.path, root)) ?? "/",
          cause,
        );
      }
    }
    return shown.length === changes.length ? changes : shown;
  }
}
