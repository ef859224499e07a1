import { readFileSync } from "node:fs";
import protobuf from "protobufjs";

/** A method of an etcd service. */
export interface Method {
  /** The gRPC path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The JSON gateway path, such as `/v3/kv/range`. */
  readonly httpPath: string;
  readonly request: protobuf.Type;
  readonly response: protobuf.Type;
  readonly isRequestStream: boolean;
  readonly isResponseStream: boolean;
}

const files = ["mvcc", "permission", "kv", "cluster", "auth", "lock", "election", "health"];
const directory = new URL("../../../protos/etcd/", import.meta.url);
const noBytes = Buffer.alloc(0);
const httpOption = "(google.api.http).post";
const methods = new Map<string, Method>();

/**
 * The methods of all etcd services, indexed by gRPC path. They are parsed once and shared: a copy
 * takes more memory than all the rest of a door, and has codecs of its own to optimize.
 */
export function loadMethods(): ReadonlyMap<string, Method> {
  if (methods.size > 0) return methods;
  const root = new protobuf.Root();
  for (const name of files) {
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
      methods.set(path, {
        path,
        httpPath: String(method.options?.[httpOption] ?? ""),
        request,
        response,
        isRequestStream: method.requestStream === true,
        isResponseStream: method.responseStream === true,
      });
    }
  }
  return methods;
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
