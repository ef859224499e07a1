import type { GroupMember } from "@meridian/replica";
import type { Hooks } from "@meridian/replica/harness";
import type { Storage } from "@meridian/storage";
import type { Setting } from "./setting.ts";

/** Finds the values of `World.nextValue` in the bytes of a command. */
const values = /[#@]\d+;/g;

/**
 * The model of writes that come back. It sees each time that a member hands a write to a leader:
 * in a forward, or by appending it to its own log. Neither may happen once the member can know
 * that the caller has left. A forward that was sent before may still arrive.
 */
export class Sendings {
  readonly #world: Setting;
  /** When and where the caller of each abandoned write left. */
  readonly #left = new Map<string, { readonly site: string; readonly atMs: number }>();
  /** The writes that may be sent once after their caller has left, unless they have been sent. */
  readonly #outliving = new Set<string>();
  /** For each write, the forwards that no leader has appended. */
  readonly #forwards = new Map<string, number>();

  constructor(world: Setting) {
    this.#world = world;
  }

  /** Records that a node has learned that the caller of a write has left. */
  abandon(value: string, site: string): void {
    this.#left.set(value, { site, atMs: this.#world.nowMs() });
  }

  /** Records a step of a recipe. One that is under way goes on, so that it can be undone. */
  outlives(value: string): void {
    this.#outliving.add(value);
  }

  readonly peers: NonNullable<Hooks["peers"]> = (node, peers) => {
    const send = peers.send.bind(peers);
    peers.send = (to, frame) => {
      for (const value of frame.forwards.flatMap(({ commands }) => commands.flatMap(valuesIn))) {
        this.#forwards.set(value, (this.#forwards.get(value) ?? 0) + 1);
        this.#sent(node, value, `forwards ${value} to ${to}`, this.#world.nowMs());
      }
      send(to, frame);
    };
    return peers;
  };

  /** Watches what a member appends while it leads. */
  follow(storage: Storage, { replica, place }: GroupMember): void {
    const write = storage.write.bind(storage);
    let last = { fromMs: 0, untilMs: 0 };
    storage.write = (batch) => {
      const nowMs = this.#world.nowMs();
      // Entries that have waited for the last write may be as old as that.
      const sinceMs = last.untilMs === nowMs ? last.fromMs : nowMs;
      for (const { term, data } of replica.isLeader ? batch.entries : [])
        if (term === replica.soft.term) this.#appended(place.node, data, sinceMs);
      const written = write(batch);
      const onWritten = () => (last = { fromMs: nowMs, untilMs: this.#world.nowMs() });
      written.then(onWritten, this.#world.crash);
      return written;
    };
  }

  #appended(leader: string, command: Uint8Array, atMs: number): void {
    for (const value of valuesIn(command)) {
      const forwards = this.#forwards.get(value) ?? 0;
      if (forwards > 0) this.#forwards.set(value, forwards - 1);
      else this.#sent(leader, value, `appends ${value}`, atMs);
    }
  }

  #sent(node: string, value: string, text: string, atMs: number): void {
    const world = this.#world;
    // Mirrors and new homes store what has been committed.
    if (world.log.has(value)) return;
    world.tell(`${node} ${text}`);
    if (this.#outliving.delete(value)) return;
    const left = this.#left.get(value);
    if (left === undefined || atMs <= world.heardByMs(left.site, node, left.atMs)) return;
    const caller = `its caller left ${left.site} at ${left.atMs.toFixed(0)}`;
    world.report("write sent after its caller left", `${node} ${text}, but ${caller}`);
  }
}

function valuesIn(command: Uint8Array): readonly string[] {
  return [...new Set(Buffer.from(command).toString("latin1").match(values))];
}
