import { type Contact, type Liveness, silentMs } from "@meridian/transport";
import type { IWriteTicket } from "@meridian/wire";

/** A write whose caller no longer waits, and the member that has not answered for it. */
interface Abandoned {
  readonly member: Contact;
  readonly ticket: IWriteTicket;
  readonly untilMs: number;
}

/** Further writes are not watched. Their callers were told that the outcome is unknown. */
const countMax = 4_096;

/**
 * Has the leader void the tickets of abandoned writes that are stuck at a follower.
 *
 * Suppose europe's voter hangs, and a client cancels its put. The client's next put goes to the
 * leader. When the voter wakes up, it forwards the first put, which would replace the second. A
 * follower that stays healthy has passed the write on within moments, and costs the leader nothing.
 */
export class AbandonedWrites {
  readonly #view: Liveness;
  readonly #tryVoid: (member: Contact, ticket: IWriteTicket) => boolean;
  readonly #writes = new Set<Abandoned>();
  #unlisten: (() => void) | undefined;

  /** `tryVoid` returns false while no leader can be asked. */
  constructor(view: Liveness, tryVoid: (member: Contact, ticket: IWriteTicket) => boolean) {
    this.#view = view;
    this.#tryVoid = tryVoid;
  }

  /** Watches the member of a write for as long as it takes to notice a fault. */
  add(member: Contact, ticket: IWriteTicket): void {
    if (this.#writes.size >= countMax) return;
    const write = { member, ticket, untilMs: this.#view.time.nowMs() + silentMs };
    this.#writes.add(write);
    this.#unlisten ??= this.#view.listen(() => this.#sweep());
    this.#examine(write);
  }

  #sweep(): void {
    for (const write of this.#writes) this.#examine(write);
    if (this.#writes.size > 0) return;
    this.#unlisten?.();
    this.#unlisten = undefined;
  }

  #examine(write: Abandoned): void {
    const { member, ticket, untilMs } = write;
    const isStuck = member.isUnfit || member.isSilent("overdue");
    const isVoided = isStuck && this.#tryVoid(member, ticket);
    if (isVoided || this.#view.time.nowMs() >= untilMs) this.#writes.delete(write);
  }
}
