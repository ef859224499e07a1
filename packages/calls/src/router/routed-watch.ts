import { decodeToken, encodeWatchToken, PositionMap, Repeats } from "@meridian/client/rules";
import { needsRegion, watchSteps } from "@meridian/routing";
import { encodeRefusal, noLeader, refuseUnheard, type SessionService } from "@meridian/serving";
import type {
  Caller,
  CoordinationHandlers,
  ForwardedHandlers,
  WatchHandler,
  WatchStream,
} from "@meridian/transport";
import { validatePath } from "@meridian/tree";
import { Consistency, type IPosition, type IWatch, MeridianError } from "@meridian/wire";
import { ForwardedWatch } from "./forwarded-watch.ts";
import type { RouterLinks } from "./forwarder.ts";
import type { NodeView } from "./node-view.ts";
import { checkLevel } from "./operation.ts";
import { followingMoves, type Later, orAtOwner } from "./reopened-watch.ts";

/** The cost of the turn in which a watch opens again. Most of that work follows the turn. */
const reopeningBytes = 128 * 1024;

/** Serves `Watch` for any path: from this node's copy if it has one, or else from a cluster's. */
export function routedWatch(
  sessions: SessionService,
  view: NodeView,
  links: RouterLinks,
): CoordinationHandlers["watch"] {
  const serve: CoordinationHandlers["watch"] = (given, out, caller, options) => {
    const { consistency = 0, token = "", after = [], region = "" } = options ?? {};
    const reached = new PositionMap();
    reached.addAll([...given.from, ...after, ...decodeToken(token)]);
    const repeats = new Repeats(token);
    const { path } = given;
    const mayChange = isStrictPath(path, view);
    const route = (): string => {
      if (spans(given, view)) return String(clustersOf(given, consistency, view) ?? "here");
      // A watch within one cluster follows its zone's moves, so its route has no name.
      return consistency === Consistency.STRICT ? "at the owner" : "here";
    };
    return followingMoves(
      withTokens(mayChange ? whileRouted(out, route, view) : out, reached, repeats, view),
      (stream) => {
        const watch = { ...given, from: reached.list() };
        repeats.resume(watch.from);
        const clusters = clustersOf(watch, consistency, view);
        if (clusters === undefined) {
          const led = consistency === Consistency.STRICT ? whileLed(stream, view) : stream;
          return sessions.watch(watch, led, caller, { region });
        }
        return sessions.watch(watch, stream, caller, {
          region,
          route: (principal, onEnd) => {
            const flow = sessions.pipeline.admission.flow(principal);
            return new ForwardedWatch(
              { path, clusters, principal, stream, flow, onEnd },
              view,
              links,
            );
          },
        });
      },
      inTurnOf(caller, links),
    );
  };
  return (watch, out, caller, options) => {
    // Without a token, a second attempt would start later than the first.
    if (!options?.token || options.consistency === Consistency.STRICT) {
      return serve(watch, out, caller, options);
    }
    const strict = { ...options, consistency: Consistency.STRICT };
    return orAtOwner(
      out,
      (stream, isAtOwner) => serve(watch, stream, caller, isAtOwner ? strict : options),
      inTurnOf(caller, links),
    );
  };
}

/** The loss of one member may end thousands of watches, which must not all open again at once. */
function inTurnOf(caller: Caller, { clock }: RouterLinks): Later {
  return (work) => {
    let isCancelled = false;
    const run = (): void => (isCancelled ? undefined : work());
    const stop = clock.after(0, () => caller.flow?.run(reopeningBytes, run) ?? run());
    return () => {
      isCancelled = true;
      stop();
    };
  };
}

/** Whether a watch of a strict path reports zones of other clusters. */
function spans({ path, kind }: IWatch, { directory }: NodeView): boolean {
  const { zones, regions } = directory;
  return needsRegion(zones.policyOf(path), directory, zones.zonesWatched(path, kind, regions));
}

/** Serves the watches that other nodes forward. */
export function forwardedWatches(sessions: SessionService): ForwardedHandlers["watch"] {
  return (stream, sender) => {
    let handler: WatchHandler | undefined;
    return {
      onFrame(call) {
        if (handler !== undefined) return;
        try {
          const principal = sessions.calls.principalOf(call, sender);
          const { watch } = call.request ?? {};
          if (watch === undefined) throw new MeridianError("BAD_ARGUMENTS", "no watch was given");
          handler = sessions.watchForwarded(watch, stream, principal);
        } catch (error) {
          if (!(error instanceof MeridianError)) throw error;
          stream.close(error);
        }
      },
      onDrain: () => handler?.onDrain?.(),
      onClose: (error) => handler?.onClose(error),
    };
  };
}

/**
 * The clusters that can serve a watch, or undefined if this node does.
 * @throws {MeridianError} UNSUPPORTED for a level that the watch cannot have.
 */
function clustersOf(
  { path, kind }: IWatch,
  asked: number,
  view: NodeView,
): readonly string[] | undefined {
  checkLevel(asked);
  if (asked === Consistency.QUORUM) {
    const message = "a watch follows one cluster: use strict, regional or eventual";
    throw new MeridianError("UNSUPPORTED", message);
  }
  if (!view.knowsZones || validatePath(path) !== undefined) return undefined;
  const { directory, node } = view;
  const isStrict = asked === Consistency.STRICT;
  const policy = directory.zones.policyOf(path);
  const below = directory.zones.zonesWatched(path, kind, directory.regions);
  const steps = watchSteps(policy, isStrict ? "strict" : "regional", directory, below, path);
  const isAtRegion = needsRegion(policy, directory, below);
  const isHere =
    isAtRegion && (isStrict || node.place.tier === "global")
      ? view.hopsOf(steps.slice(0, 1)).length === 0
      : view.serves(path, isStrict ? "strict" : "eventual");
  if (isHere && node.reads?.(path) !== false && !refuseUnheard(node, { path, kind }))
    return undefined;
  return view.hopsOf(steps).flatMap(({ cluster }) => cluster ?? []);
}

function isStrictPath(path: string, view: NodeView): boolean {
  if (!view.knowsZones || validatePath(path) !== undefined) return false;
  return view.directory.zones.policyOf(path).consistency === "strict";
}

/**
 * Ends a watch once a new zone below its path changes the clusters that can serve it. Progress
 * notifications bring this about even without events.
 */
function whileRouted(stream: WatchStream, route: () => string, view: NodeView): WatchStream {
  const first = route();
  let checked = view.directory;
  return {
    get bufferedBytes() {
      return stream.bufferedBytes;
    },
    send(frame) {
      try {
        if (view.directory !== checked && route() !== first) {
          const message = "other clusters now serve the watch: continue from the last resume token";
          throw new MeridianError("REGION_UNAVAILABLE", message);
        }
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        return stream.close(error);
      }
      checked = view.directory;
      stream.send(frame);
    },
    close: (error) => stream.close(error),
  };
}

/** Ends a strict watch once its member has lost the leader. Progress notifications ensure this. */
function whileLed(stream: WatchStream, { node }: NodeView): WatchStream {
  return {
    get bufferedBytes() {
      return stream.bufferedBytes;
    },
    send(frame) {
      if (node.serving) return stream.send(frame);
      stream.close(MeridianError.fromWire(encodeRefusal(noLeader(node))));
    },
    close: (error) => stream.close(error),
  };
}

/** Adds to each message the token from which the watch resumes after it, and marks repeats. */
function withTokens(
  stream: WatchStream,
  reached: PositionMap,
  repeats: Repeats,
  view: NodeView,
): WatchStream {
  return {
    get bufferedBytes() {
      return stream.bufferedBytes;
    },
    send({ events: report, stalenessMs }) {
      const positions = (report?.positions ?? []) as readonly IPosition[];
      const events = report?.events ?? [];
      // With events, a position may move backward: see `WatchEvents.positions`.
      if (events.length > 0) reached.moveTo(positions);
      else reached.addAll(positions);
      if (events.length === 0) repeats.progress(positions);
      const marked = repeats.report(events[0]?.position as IPosition | undefined)
        ? { ...report, events: events.map((event) => ({ ...event, maybeSeen: true })) }
        : report;
      const after = reached.list();
      const token = encodeWatchToken(after, repeats.beyond(after), view.node.tree.zones().version);
      stream.send({ events: marked, token, stalenessMs });
    },
    close: (error) => stream.close(error),
  };
}
