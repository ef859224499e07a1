import { OperatorError } from "@meridian/input";
import type { AdminHandlers, PlatformHandlers } from "@meridian/transport";
import { MeridianError, type IInspectResponse } from "@meridian/wire";

import { askFirst, askTopology } from "../fleet/fleet.ts";
import type { Platform } from "./platform.ts";

/** Implements the LocalPlatform service for a platform. */
export function controlOf(platform: Platform): PlatformHandlers {
  const after = async (work: () => Promise<void> | void): Promise<IInspectResponse> => {
    try {
      await work();
    } catch (error) {
      if (error instanceof OperatorError) throw new MeridianError("BAD_ARGUMENTS", error.message);
      throw error;
    }
    return platform.inspect();
  };
  return {
    inspect: () => platform.inspect(),
    kill: ({ target }) => after(() => platform.kill(target)),
    restart: ({ target }) => after(() => platform.restart(target)),
    partition: ({ region, from, oneWay }) =>
      after(() => platform.partition(region, from === "" ? undefined : from, oneWay)),
    heal: ({ region }) => after(() => platform.heal(region === "" ? undefined : region)),
    delay: ({ region, to, delayMs }) =>
      after(() => platform.delay(region, to === "" ? undefined : to, delayMs)),
  };
}

/** Forwards a client's discovery requests to a node, so that the base port works as an endpoint. */
export function frontOf(topology: string): AdminHandlers {
  const first = async <T>(answer: Promise<T>): Promise<T> => {
    try {
      return await answer;
    } catch (cause) {
      const message = "no node of the local platform answers yet";
      throw new MeridianError("REGION_UNAVAILABLE", message, { cause });
    }
  };
  return {
    topology: () => first(askTopology({ topology })),
    status: () =>
      first(askFirst({ topology }, (channel, deadlineMs) => channel.status({ deadlineMs }))),
    transferLeadership: () => {
      throw new MeridianError("UNSUPPORTED", "this is the control of a platform, not a node");
    },
  };
}
