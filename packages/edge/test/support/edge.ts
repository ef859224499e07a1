import { EdgeObserver } from "@meridian/edge";
import { memberLimits } from "@meridian/replica";
import { NodeClock, type Scene } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";

type Options = ConstructorParameters<typeof EdgeObserver>[0];

/** Adds an edge for us-west to a scene. */
export function joinEdge(
  scene: Scene,
  node: string,
  settings: Partial<Options> = {},
): EdgeObserver {
  scene.join(node);
  return new EdgeObserver({
    node,
    region: "us-west",
    version: "0.0.0",
    log: silentLog,
    limits: memberLimits,
    upstreams: ["us-west"],
    topology: scene.topology,
    operate: scene.operate(node),
    follow: scene.follow(node),
    clock: new NodeClock(scene.clock, 777_777),
    random: scene.random,
    memoryBytes: () => 0,
    ...settings,
  });
}
