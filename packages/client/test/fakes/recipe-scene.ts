import type { Meridian } from "../../src/client.ts";
import type { ClientChannel } from "../../src/connection/channel.ts";
import { FakeFleet } from "./fake-fleet.ts";
import { codeOf, isGlobal } from "./scene.ts";

/** Several clients that coordinate at one path, on a dedicated fleet. */
export interface RecipeScene {
  readonly fleet: FakeFleet;
  readonly clients: readonly Meridian[];
  readonly path: string;
  /** Cluster that owns the path. */
  readonly cluster: string;
  /** Number of watch events that each client has received. */
  readonly wakeups: readonly { count: number }[];
}

/** Creates clients for a prefix: "/locks" is strict, and "/regions/us-west" is regional. */
export async function recipeScene(
  count: number,
  prefix: "/locks" | "/regions/us-west" = "/locks",
): Promise<RecipeScene> {
  const fleet = new FakeFleet();
  const cluster = prefix === "/locks" ? "global" : "us-west";
  fleet.cluster(cluster).seed(prefix);
  const clients: Meridian[] = [];
  const wakeups: { count: number }[] = [];
  for (let n = 0; n < count; n += 1) {
    const woken = { count: 0 };
    wakeups.push(woken);
    const openChannel = (address: string): ClientChannel => {
      return counting(fleet.channel(address), woken);
    };
    clients.push(await fleet.client({ openChannel }));
  }
  return { fleet, clients, path: `${prefix}/billing`, cluster, wakeups };
}

/** Returns the client with the given zero-based index. */
export function clientOf({ clients }: RecipeScene, number: number): Meridian {
  const client = clients[number];
  if (client === undefined) throw new Error(`there is no client ${number}`);
  return client;
}

/** Returns the paths of all descendants of a path. */
export function below({ fleet, cluster }: RecipeScene, path: string): readonly string[] {
  return [...fleet.cluster(cluster).nodes.keys()].filter((each) => each.startsWith(`${path}/`));
}

/** Ends the session that owns a node, as the servers do after its timeout. */
export function expireOwner({ fleet, cluster }: RecipeScene, path: string): void {
  const owner = fleet.cluster(cluster).nodes.get(path)?.stat.ephemeralOwner ?? 0;
  if (owner === 0) throw new Error(`${path} has no owner`);
  fleet.cluster(cluster).expire(owner);
}

/** Sends a request from the first client, so that it learns that its session has expired. */
export async function hears(scene: RecipeScene): Promise<void> {
  const code = await codeOf(clientOf(scene, 0).set("/locks/x", ""));
  if (code !== "SESSION_EXPIRED") throw new Error(`the session is not over: ${code}`);
}

/** Breaks all connections to the global cluster, forcing clients to reconnect. */
export function breakStreams({ fleet }: RecipeScene): void {
  for (const server of fleet.select(isGlobal)) {
    for (const stream of server.streams) stream.sink.break();
  }
}

/** A channel that counts its watch events. */
function counting(channel: ClientChannel, woken: { count: number }): ClientChannel {
  return {
    topology: (options) => channel.topology(options),
    status: (options) => channel.status(options),
    follow: (handler) => channel.follow(handler),
    close: () => channel.close(),
    session: (handler) =>
      channel.session({
        onFrame: (frame) => {
          for (const { events } of frame.events) woken.count += events.length;
          handler.onFrame(frame);
        },
        onClose: (error) => handler.onClose(error),
      }),
  };
}

/**
 * Applies the next write of the given kind, and drops its response for as long as the client waits.
 */
export function loseAnswer({ fleet }: RecipeScene, kind: "create" | "set" | "multi"): void {
  let isDone = false;
  for (const server of fleet.select(isGlobal)) {
    server.script = (request) => {
      if (request[kind] === undefined || isDone) return undefined;
      isDone = true;
      fleet.cluster("global").apply(server.lastSession, request.sequence, request);
      return "drop";
    };
  }
}
