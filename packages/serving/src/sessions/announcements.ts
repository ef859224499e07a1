import type { FrameStream } from "@meridian/transport";
import type { Encodable, IServerFrame, IWelcome } from "@meridian/wire";
import type { Zone } from "@meridian/zones";
import type { ServingNode } from "../serving-node.ts";

/** Tells the client of a session stream what has changed since its welcome. */
export class Announcements {
  readonly #member: ServingNode;
  readonly #stream: FrameStream<Encodable<IServerFrame>>;
  #zones: readonly Zone[];
  #leader: string | undefined;
  /** The revision jumps already sent to a door. Other clients do not need them. */
  #jumps: Encodable<IWelcome>["jumps"];

  constructor(
    member: ServingNode,
    stream: FrameStream<Encodable<IServerFrame>>,
    welcome: Encodable<IWelcome>,
  ) {
    this.#member = member;
    this.#stream = stream;
    this.#zones = member.tree.zonesInForce;
    this.#leader = welcome.leader;
    this.#jumps = welcome.jumps;
  }

  /** Announces a new zone table before later responses, which clients treat as keep-alives. */
  zones(): void {
    const { tree } = this.#member;
    if (this.#zones === tree.zonesInForce) return;
    this.#zones = tree.zonesInForce;
    this.#stream.send({ zonesVersion: tree.zones().version });
  }

  leader(): void {
    const { leader } = this.#member;
    if (leader === this.#leader || leader === undefined) return;
    this.#leader = leader;
    this.#stream.send({ leader });
  }

  /** Announces new revision jumps before any response whose index a door must convert by them. */
  jumps(): void {
    if (this.#jumps === undefined) return;
    const { jumps } = this.#member.tree;
    if (jumps.length === this.#jumps.length) return;
    this.#jumps = jumps;
    this.#stream.send({ jumps });
  }
}
