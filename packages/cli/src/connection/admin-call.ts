import type { Meridian } from "@meridian/client";
import { isMeridianError } from "@meridian/input";
import type { Channel } from "@meridian/transport";
import type { AdminService, Encodable, Method } from "@meridian/wire";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { askFirst, withChannel } from "../fleet/fleet.ts";

type Methods = typeof AdminService;
type RequestOf<M> = M extends Method<infer Request, infer _Response> ? Encodable<Request> : never;
type ResponseOf<M> = M extends Method<infer _Request, infer Response> ? Response : never;

/** Calls a method of the admin API with the command's region, causal token and timeout. */
export type AdminCall = <Name extends keyof Methods>(
  method: Name,
  request: RequestOf<Methods[Name]>,
  deadlineMs?: number,
) => Promise<ResponseOf<Methods[Name]>>;

/** The servers' default for one step of a method. */
const stepMs = 10_000;
/** A call's deadline in steps: a read, a write, and a wait for its effect. */
const stepsMax = 3;

/** Runs `work` against the admin API of the nearest node that responds. */
export async function withAdmin<T>(
  options: DataOptions,
  work: (call: AdminCall) => Promise<T>,
): Promise<T> {
  return await callAt(await nearestNode(options), options, work);
}

/**
 * Like `withAdmin`, but if that node cannot serve the call, `direct` takes the same steps through
 * the SDK. The node may be cut off, or be outside a zone's residency.
 */
export function withAdminOrSdk<T>(
  options: DataOptions,
  work: (call: AdminCall) => Promise<T>,
  direct: (meridian: Meridian) => Promise<T>,
): Promise<T> {
  return withMeridian(options, async (meridian) => {
    const near = { ...options, region: meridian.region || undefined };
    const [node] = await Promise.allSettled([nearestNode(near)]);
    try {
      if (node.status === "fulfilled") return await callAt(node.value, near, work);
    } catch (error) {
      // After these refusals, no step has an unknown outcome.
      if (!isMeridianError(error) || !error.retryable) throw error;
    }
    return await direct(meridian);
  });
}

function nearestNode(options: DataOptions): Promise<string> {
  return askFirst(options, async (channel, deadlineMs) => {
    await channel.topology({ deadlineMs });
    return channel.address;
  });
}

function callAt<T>(
  address: string,
  { region, token, timeout = stepMs }: DataOptions,
  work: (call: AdminCall) => Promise<T>,
): Promise<T> {
  const options = { region, token, stepTimeoutMs: wireMs(timeout) };
  const through = (channel: Channel) => {
    return (method: keyof Methods, request: object, deadlineMs = stepsMax * timeout) => {
      return channel.admin(method, { ...request, options }, { deadlineMs });
    };
  };
  return withChannel(address, (channel) => work(through(channel) as AdminCall));
}

/** Fits a duration into a field of 32 bits, in which 0 would select the default. */
export function wireMs(ms: number): number {
  return Math.min(Math.max(1, Math.ceil(ms)), 2 ** 31 - 1);
}

/**
 * Returns a message that a response must have.
 * @throws {Error} if the node has left it out.
 */
export function present<T>(message: T | undefined): T {
  if (message === undefined) throw new Error("the node's response is incomplete");
  return message;
}
