import type { Caller } from "@meridian/transport";
import {
  type Change,
  isWithin,
  mayHold,
  type Transaction,
  type Tree,
  type Zone,
} from "@meridian/tree";
import type { IOpenChanges } from "@meridian/wire";
import { identitiesOf, isUnguarded } from "../access/identities.ts";
import {
  hiddenBy,
  isAdministrator,
  isOpenToAll,
  type Reader,
  refuseHidden,
  refuseIncomplete,
} from "../access/visibility.ts";
import type { Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";

/**
 * Applies the rule of visibility to one change stream. A stream that does not ask to skip hidden
 * nodes is complete: it has every node that may be in its region, or ends with a refusal.
 */
export class StreamAccess implements Reader {
  readonly identities: readonly string[];
  readonly region: string;
  readonly isExempt: boolean;
  /** The paths that the stream follows. */
  readonly roots: readonly string[];
  readonly #open: IOpenChanges;
  /** The zones that were last searched for a gap. */
  #zones: readonly Zone[] = [];

  constructor(caller: Partial<Caller>, open: IOpenChanges) {
    // Nodes of the platform are the ones that unpack.
    this.identities = identitiesOf(caller, open.unpacks);
    this.region = regionOf(caller, open.region);
    this.isExempt = !open.skipsHidden && (isUnguarded(caller) || isAdministrator(this.identities));
    this.roots = open.prefixes.length === 0 ? ["/"] : open.prefixes;
    this.#open = open;
  }

  /** The refusal to follow one of the roots now. */
  refuse(tree: Tree, root: string): Refusal | undefined {
    return refuseHidden(tree, this, "changes", { path: root }) ?? this.#refuseGap(tree);
  }

  /** The part of a transaction that the caller may see; undefined if there is none. */
  pass(tree: Tree, transaction: Transaction): Transaction | Refusal | undefined {
    const changes = this.select(tree, transaction.changes);
    if (changes === transaction.changes) return transaction;
    if ("code" in changes) return changes;
    return changes.length === 0 ? undefined : { ...transaction, changes };
  }

  /** The changes that the caller may see; the same array if these are all. */
  select(tree: Tree, changes: readonly Change[]): readonly Change[] | Refusal {
    if ((this.isExempt && !tree.isRestricted) || isOpenToAll(tree, changes)) return changes;
    const shown: Change[] = [];
    for (const change of changes) {
      const cause = hiddenBy(tree, this, "changes", change);
      if (cause === undefined) shown.push(change);
      else if (cause !== "residency" && !this.#open.skipsHidden) {
        return refuseIncomplete(this.roots.find((root) => isWithin(change.path, root)) ?? "/");
      }
    }
    return shown.length === changes.length ? changes : shown;
  }

  /**
   * A backup lists the zones that the region it names may not hold. If its certificate is of
   * another region, it would lack further zones without saying so.
   */
  #refuseGap(tree: Tree): Refusal | undefined {
    const { region: named, skipsHidden, unpacks } = this.#open;
    if (skipsHidden || unpacks || named === this.region) return undefined;
    if (tree.zonesInForce === this.#zones) return undefined;
    this.#zones = tree.zonesInForce;
    const gap = this.#zones
      .map(({ prefix }) => prefix.replace("{region}", named))
      .filter((prefix) => this.roots.some((root) => isWithin(prefix, root)))
      .find((prefix) => {
        const ownership = tree.ownership(prefix);
        return mayHold(ownership, named) && !mayHold(ownership, this.region);
      });
    if (gap === undefined) return undefined;
    const message =
      `${gap} may not be in ${this.region}, the region of the caller's certificate, so ` +
      `the copy would be incomplete; use a certificate of the region ${named}`;
    return { code: "RESIDENCY_DENIED", message };
  }
}
