import type { Visitor } from "@meridian/doors";
import { Scene } from "@meridian/replica/harness";
import type { IResponse, IServerFrame } from "@meridian/wire";
import { ExecutingNode } from "./executing-node.ts";

/** Root path of the only cluster's region. */
export const home = "/regions/us-west";

/** Starts a single-member cluster on virtual time, and returns a handle for calling that member. */
export async function startedNode(): Promise<{ scene: Scene; node: ExecutingNode }> {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const leader = await group.led();
  const { coordination } = group.life(leader.place.node).part.services();
  if (coordination === undefined) throw new Error("a voter serves clients");
  return { scene, node: new ExecutingNode(coordination) };
}

/** Opens a stream that records everything it receives. */
export function opened(
  node: ExecutingNode,
  identities: readonly string[] = [],
  visitor: Visitor = { address: "127.0.0.1:1", identities },
) {
  const frames: IServerFrame[] = [];
  const ends: (Error | undefined)[] = [];
  const handler = {
    onFrame: (frame: IServerFrame) => void frames.push(frame),
    onClose: (error: Error | undefined) => void ends.push(error),
  };
  const stream = node.session(handler, visitor);
  const responses = (): readonly IResponse[] => frames.flatMap((frame) => frame.responses);
  return { stream, frames, ends, responses };
}
