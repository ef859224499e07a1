import type { RelayHost } from "@meridian/doors";
import { type GroupMember, viewOf } from "@meridian/replica";
import { type FrameHandler, type Services } from "@meridian/transport";
import { type IRelayFrame, MeridianError } from "@meridian/wire";

/** Serves the etcd doors that other nodes forward to a member of their store's home. */
export class RelayedDoors {
  readonly #open: () => Promise<RelayHost>;
  /** Loaded on the first connection to save memory, because most voters never receive one. */
  #loading: Promise<RelayHost> | undefined;
  #host: RelayHost | undefined;
  #isClosed = false;

  constructor(member: GroupMember) {
    this.#open = async () => {
      const { RelayHost } = await import("@meridian/doors");
      this.#host = new RelayHost({
        node: viewOf(member),
        pipeline: member.sessions.pipeline,
        random: Math.random,
        clock: member.clock,
      });
      if (this.#isClosed) this.#host.close();
      return this.#host;
    };
  }

  /** Accepts a `Relay` stream. A door sends one frame and waits for the response. */
  readonly accept: NonNullable<Services["relay"]> = (stream) => {
    let handler: FrameHandler<IRelayFrame> | undefined;
    let isOver = false;
    const begin = (host: RelayHost, first: IRelayFrame): void => {
      if (isOver || handler !== undefined) return;
      if (this.#isClosed)
        return stream.close(new MeridianError("NOT_LEADER", "the node is stopping"));
      handler = host.accept(stream);
      handler.onFrame(first);
    };
    return {
      onFrame: (frame) => {
        if (handler !== undefined) return handler.onFrame(frame);
        this.#loading ??= this.#open();
        this.#loading
          .then((host) => begin(host, frame))
          .catch((error: Error) => stream.close(error));
      },
      onPart: (bytes) => handler?.onPart?.(bytes),
      onDrain: () => handler?.onDrain?.(),
      onClose: (error) => {
        isOver = true;
        handler?.onClose(error);
      },
    };
  };

  /** Number of watches that relayed clients hold on this node. */
  get watchCount(): number {
    return this.#host?.watchCount ?? 0;
  }

  /** Lets the doors' open calls end, and closes their streams. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#host?.leave();
    this.#host?.close();
  }
}
