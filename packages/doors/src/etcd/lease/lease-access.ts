import { joinPath, type Session } from "@meridian/tree";
import { bytesOf } from "../protocol/key-bytes.ts";
import type { Guard } from "../auth/guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import { readNow } from "../store/present-keys.ts";
import { refuse, type Store } from "../store/store.ts";

/** Name of the znode under which lease owners are stored. No key maps to it. */
const ownersName = "%!leases";

/**
 * Decides which callers may keep a lease alive or attach keys to it. The platform's access rules
 * allow only the identity to which the lease was granted. As in etcd, roles allow any user that may
 * write all of the lease's keys.
 */
export class LeaseAccess {
  readonly #store: Store;
  readonly #guard: Guard;

  constructor(store: Store, guard: Guard) {
    this.#store = store;
    this.#guard = guard;
  }

  /**
   * Records the owner of a new lease in an ephemeral znode attached to the lease's session.
   * @throws {EtcdError}
   */
  async claim(owner: number, { request }: EtcdCall): Promise<void> {
    if (this.#guard.rules === undefined) return;
    const path = this.#pathOf(owner);
    const data = Buffer.from(this.#guard.nameOf(request.caller));
    refuse(await this.#store.write([{ kind: "put", path, data, owner }]));
  }

  /**
   * Checks that a caller may use all of the given leases, ignoring unknown leases. Returns a
   * promise only if this member must catch up first, which takes at most `waitMs`.
   * @throws {EtcdError}
   */
  check(ids: readonly bigint[], caller: Caller, waitMs?: number): Promise<void> | undefined {
    const checkAll = (): void => ids.forEach((id) => this.#check(id, caller));
    if (!ids.every((id) => this.#isKnown(id))) return this.#store.catchUp(waitMs).then(checkAll);
    checkAll();
    return undefined;
  }

  /** The keys attached to a lease, in key order. */
  keysOf(session: Session): readonly Buffer[] {
    const keys = [...session.ephemerals].flatMap((path) => this.#store.keyAt(path) ?? []);
    // The session does not list keys that another cluster owns.
    for (const { range } of this.#store.moved.zones.meeting({ from: "", to: undefined })) {
      for (const { key, value } of readNow(this.#store, range)) {
        if (value.stat.ephemeralOwner === session.id) keys.push(key);
      }
    }
    return [...new Set(keys)].toSorted().map(bytesOf);
  }

  #isKnown(id: bigint): boolean {
    const found = this.#store.lease(id);
    if (found === undefined) return false;
    return this.#guard.rules === undefined || this.#ownerOf(found.session) !== undefined;
  }

  #check(id: bigint, caller: Caller): void {
    const { session } = (this.#guard.isEnforcing && this.#store.lease(id)) || {};
    if (session === undefined) return;
    const owner = this.#guard.rules && this.#ownerOf(session);
    if (owner === undefined) {
      if (!this.#guard.mayManage(caller))
        this.#guard.checkKeys("write", this.keysOf(session), caller);
    } else if (owner !== this.#guard.nameOf(caller) && !this.#guard.mayManage(caller)) {
      throw refusal("permissionDenied");
    }
  }

  /** The owner of a lease, or undefined if the lease predates the access rules. */
  #ownerOf({ id }: Session): string | undefined {
    const value = this.#store.tree.values.get(this.#pathOf(id));
    return value && Buffer.from(value.data).toString();
  }

  #pathOf(session: number): string {
    return `${joinPath(this.#store.root, ownersName)}/${session}`;
  }
}
