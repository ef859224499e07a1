import { readFileSync } from "node:fs";
import { invariant } from "@meridian/transport";
import protobuf from "protobufjs";
import { type EtcdRule, rules, type StreamName, type UnaryName } from "./rules.ts";

/** A method of an etcd service. */
export interface Method {
  /** The gRPC path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The name of its row in `rules`, such as `KV/Range`. */
  readonly name: UnaryName | StreamName;
  readonly rule: EtcdRule;
  /** The JSON gateway path, such as `/v3/kv/range`. */
  readonly httpPath: string;
  readonly request: protobuf.Type;
  readonly response: protobuf.Type;
  readonly isRequestStream: boolean;
  readonly isResponseStream: boolean;
}

const files = ["mvcc", "permission", "kv", "cluster", "auth", "lock", "election", "health"];
/** Declares the methods that only a door calls, at a member. */
const ownFile = "turns";
const ownPackage = ".meridian.door.";
const directory = new URL("../../../protos/etcd/", import.meta.url);
const noBytes = Buffer.alloc(0);
const httpOption = "(google.api.http).post";
/** Each of etcd's 128 levels of transactions is two messages deep. protobufjs's default is 100. */
const messageDepthMax = 300;
const methods = new Map<string, Method>();
const memberMethods = new Map<string, Method>();

/**
 * The methods of all etcd services, indexed by gRPC path. They are parsed once and shared: a copy
 * takes more memory than all the rest of a door, and has codecs of its own to optimize.
 */
export function loadMethods(): ReadonlyMap<string, Method> {
  if (methods.size === 0) parseMethods();
  return methods;
}

/** The methods that a member serves for a door: those of `loadMethods`, and the door's own. */
export function loadMemberMethods(): ReadonlyMap<string, Method> {
  if (methods.size === 0) parseMethods();
  return memberMethods;
}

function parseMethods(): void {
  protobuf.util.recursionLimit = messageDepthMax;
  protobuf.Reader.recursionLimit = messageDepthMax;
  const root = new protobuf.Root();
  for (const name of [...files, ownFile]) {
    const text = readFileSync(new URL(`${name}.proto`, directory), "utf8");
    protobuf.parse(text, root, { keepCase: true });
  }
  root.resolveAll();
  for (const type of typesOf(root)) giveDefaults(type);
  for (const service of servicesOf(root)) {
    for (const method of service.methodsArray) {
      const { resolvedRequestType: request, resolvedResponseType: response } = method;
      if (request === null || response === null) continue;
      const path = `/${service.fullName.slice(1)}/${method.name}`;
      const name = path.replace(/^\/(?:etcdserverpb\.)?/, "") as Method["name"];
      invariant(name in rules, `${name} has a row in the table of rules`);
      const parsed = {
        path,
        name,
        rule: rules[name],
        httpPath: String(method.options?.[httpOption] ?? ""),
        request,
        response,
        isRequestStream: method.requestStream === true,
        isResponseStream: method.responseStream === true,
      };
      memberMethods.set(path, parsed);
      if (!service.fullName.startsWith(ownPackage)) methods.set(path, parsed);
    }
  }
}

/** Makes omitted `bytes` fields default to an empty buffer instead of the codec's empty array. */
function giveDefaults({ ctor, fieldsArray }: protobuf.Type): void {
  const defaults = ctor.prototype as unknown as Record<string, unknown>;
  for (const { name, type, repeated } of fieldsArray) {
    if (type === "bytes" && !repeated) defaults[name] = noBytes;
  }
}

function typesOf(namespace: protobuf.NamespaceBase): protobuf.Type[] {
  return namespace.nestedArray.flatMap((nested) => {
    if (!(nested instanceof protobuf.Namespace)) return [];
    const below = typesOf(nested);
    return nested instanceof protobuf.Type ? [nested, ...below] : below;
  });
}

function servicesOf(namespace: protobuf.NamespaceBase): protobuf.Service[] {
  return namespace.nestedArray.flatMap((nested) => {
    if (nested instanceof protobuf.Service) return [nested];
    return nested instanceof protobuf.Namespace ? servicesOf(nested) : [];
  });
}
