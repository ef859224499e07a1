import type { CallOptions, Channel, FrameHandler } from "@meridian/transport";
import type { Encodable, IExecuteResponse, IRequest, IServerFrame } from "@meridian/wire";
import type { NodeAccess, NodeStream, Visitor } from "./access.ts";

/** What leads a door to the cluster that owns its root. */
export interface OwnerNodeOptions {
  /** The node that the door belongs to. */
  readonly own: NodeAccess;
  /** Region of that node, in which its clients count for residency. */
  readonly region: string;
  /**
   * A member of the cluster that owns the root; undefined: the own node is one. Asked for each
   * session, as zones may change and members be lost.
   */
  readonly owner: () => OwnerChannel | undefined;
  /** A member of any cluster; undefined: none is known. */
  readonly memberOf: (cluster: string) => OwnerChannel | undefined;
}

type OwnerChannel = Pick<Channel, "session" | "execute">;

/**
 * A door's way to whichever cluster owns its root. Sessions live there as a whole, so that
 * ephemeral nodes, sequence numbers and watches mean what the client believes; each operation takes
 * the way to that cluster and back. What a client has proved of itself by then travels with it.
 */
export class OwnerNode implements NodeAccess {
  readonly #options: OwnerNodeOptions;

  constructor(options: OwnerNodeOptions) {
    this.#options = options;
  }

  session(handler: FrameHandler<IServerFrame>, visitor: Visitor): NodeStream {
    const { own, owner, region } = this.#options;
    const stream = owner()?.session(handler);
    if (stream === undefined) return own.session(handler, visitor);
    const { identities = [] } = visitor;
    return {
      get bufferedBytes() {
        return stream.bufferedBytes;
      },
      send({ hello, ...frame }) {
        // There the node itself may do everything, but not its client.
        if (hello === undefined) stream.send(frame);
        else stream.send({ ...frame, hello: { ...hello, region, visitor: { identities } } });
      },
      close: (error) => stream.close(error),
    };
  }

  elsewhere(cluster: string): NodeAccess | undefined {
    const member = this.#options.memberOf(cluster);
    return member && new OwnerNode({ ...this.#options, owner: () => member });
  }

  execute(request: Encodable<IRequest>, options?: CallOptions): Promise<IExecuteResponse> {
    const { own, owner } = this.#options;
    return (owner() ?? own).execute(request, options);
  }
}
