import { electionTiming, GlobalMember, type GroupRank } from "@meridian/global";
import { type GroupPlan, Scene } from "@meridian/replica/harness";
import { loadMemberMethods } from "../../../src/etcd/protocol/protocol.ts";
import { methodPathOf, type StreamName, type UnaryName } from "../../../src/etcd/protocol/rules.ts";
import type { Caller, Handlers, StreamListener } from "../../../src/etcd/server/call.ts";
import { EtcdService } from "../../../src/etcd/service.ts";
import { callerAt, nodeOf } from "./door-node.ts";

const sites = ["primary", "secondary", "third"];

/** A response, with 64-bit integers as numbers and bytes as buffers. */
export type Message = Record<string, never>;

/** A client of a door's handlers, on virtual time. */
export class HandlerClient {
  readonly handlers: Handlers;

  constructor(handlers: Handlers) {
    this.handlers = handlers;
  }

  async call(name: UnaryName, request: object = {}, caller: Caller = callerAt("client:1")) {
    const handler = this.handlers.unary.get(methodPathOf(name))!;
    return responseOf(name, await handler(requestOf(name, request), caller));
  }

  /** Opens a stream and sends one request. The result collects the responses, and the error. */
  stream(name: StreamName, request: object): (Message | string)[] {
    const heard: (Message | string)[] = [];
    const caller = callerAt("client:1");
    let listener: StreamListener<never> | undefined;
    this.handlers.streams.get(methodPathOf(name))!({
      caller,
      listen: (given) => void (listener = given),
      send: (message) => heard.push(responseOf(name, message)) > 0,
      end(error) {
        if (caller.isGone()) return;
        heard.push(error?.message ?? "end");
        caller.cut();
        queueMicrotask(() => listener?.onClose());
      },
    });
    listener?.onMessage(requestOf(name, request));
    return heard;
  }
}

/** Starts a global tier of three voters, `delayMs` apart and each with a door. The first leads. */
export async function threeSites(delayMs: number) {
  const groups = sites.map((name) => ({ name, region: name, voters: 1 }));
  const plan: GroupPlan = { cluster: "global", voters: 0, groups };
  const scene = new Scene(1, [plan]);
  const names = sites.map((site) => `${site}-1`);
  const connect = (): void => {
    scene.heal();
    for (const [at, name] of names.entries()) scene.link([name], names.slice(0, at), { delayMs });
  };
  connect();
  const tier = await scene.group(plan, {
    make(options) {
      const timing = electionTiming(sites.indexOf(options.group) as GroupRank);
      return new GlobalMember({ ...options, timing });
    },
  });
  await tier.led();
  await scene.run(3_000);
  const services = names.map((name) => {
    const member = tier.member(name);
    const parts = { ...nodeOf(member), clock: member.clock, random: scene.random };
    return new EtcdService(parts, { root: "/global/etcd", progressMs: 600_000 });
  });
  const [leader, follower, third] = services.map(({ handlers }) => new HandlerClient(handlers));
  const settled = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  // A follower commits by itself once it has reported that it has clients.
  for (const _ of [1, 2]) await settled(follower!.call("KV/Put", { key: Buffer.from("ready") }));
  const doors = { leader: leader!, follower: follower!, third: third! };
  return { scene, tier, names, services, settled, connect, ...doors };
}

function requestOf(name: UnaryName | StreamName, request: object): never {
  const type = loadMemberMethods().get(methodPathOf(name))!.request;
  return type.decode(type.encode(request).finish()) as never;
}

function responseOf(name: UnaryName | StreamName, response: unknown): Message {
  const type = loadMemberMethods().get(methodPathOf(name))!.response;
  const decoded = type.decode(type.encode(response as object).finish());
  return type.toObject(decoded, { longs: Number, defaults: true }) as Message;
}
