import type { FrameHandler, FrameStream } from "@meridian/transport";
import { type Encodable, fillRelayFrame, type IRelayFrame } from "@meridian/wire";
import type { Wire } from "../forwarding/call-tunnel.ts";

type Frames = FrameStream<Encodable<IRelayFrame>>;

/** A wire within the process. No end is called from within a call of the other. */
export function ownWire(accept: (frames: Frames) => FrameHandler<IRelayFrame>): Wire {
  const relay = (door: FrameHandler<IRelayFrame>): Frames => {
    let isOpen = true;
    const towards = (end: () => FrameHandler<IRelayFrame>): Frames => ({
      bufferedBytes: 0,
      send: (frame) => queueMicrotask(() => isOpen && end().onFrame(fillRelayFrame(frame))),
      close(error) {
        if (isOpen) queueMicrotask(() => [door, host].forEach((each) => each.onClose(error)));
        isOpen = false;
      },
    });
    const host = accept(towards(() => door));
    return towards(() => host);
  };
  return { channel: { relay }, release: () => undefined };
}
