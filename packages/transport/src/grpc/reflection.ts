import type {
  MethodDefinition,
  Server,
  ServerDuplexStream,
  ServiceDefinition,
  UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { MeridianError } from "@meridian/wire";
import { requestCost } from "../flow.ts";
import { chargeOf } from "./charges/call-charge.ts";
import { definitionOf } from "./definition.ts";
import { ServerBytes } from "./server-bytes.ts";

/** A request names one file or symbol. */
const requestBytesMax = 4_096;
/** The heap of a request that waits. */
const waitingBytes = 128;

/** The paths of the reflection service, in both of its versions. */
export const reflectionPaths: readonly string[] = [
  "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
  "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
];

/** The handler that @grpc/reflection would add to a server for one of the paths. */
interface Reflection {
  readonly definition: MethodDefinition<object, object>;
  readonly handle: (stream: object) => void;
}

type Call = ServerDuplexStream<Buffer, Buffer>;

/**
 * Adds server reflection through `add`, for tools like grpcurl. The libraries and the protocol
 * descriptors are loaded on the first request, because they use more memory than the rest of the
 * server and most nodes never need them.
 */
export function addReflection(
  add: (definition: ServiceDefinition, handlers: UntypedServiceImplementation) => void,
  services: readonly string[],
): void {
  let loading: Promise<ReadonlyMap<string, Reflection>> | undefined;
  for (const path of reflectionPaths) {
    const handle = (call: Call): void => {
      loading ??= load(services);
      loading.then(
        (found) => answer(call, found.get(path)),
        (error: unknown) => call.emit("error", error),
      );
    };
    const info = { path, requestStream: true, responseStream: true };
    add(definitionOf({ info }), { info: handle });
  }
}

async function load(services: readonly string[]): Promise<ReadonlyMap<string, Reflection>> {
  const [{ ReflectionService }, { fromJSON }, { PROTOS }] = await Promise.all([
    import("@grpc/reflection"),
    import("@grpc/proto-loader"),
    import("@meridian/wire/protos"),
  ]);
  const found = new Map<string, Reflection>();
  const collector = {
    addService(methods: ServiceDefinition, handlers: Record<string, Reflection["handle"]>): void {
      for (const [name, method] of Object.entries(methods)) {
        const handle = handlers[name];
        if (handle !== undefined) found.set(method.path, { definition: method, handle });
      }
    },
  };
  const service = new ReflectionService(fromJSON(PROTOS), { services: [...services] });
  service.addToServer(collector as unknown as Pick<Server, "addService">);
  return found;
}

/** Connects the library's handler to a call whose messages are raw bytes. */
function answer(call: Call, reflection: Reflection | undefined): void {
  if (reflection === undefined) {
    call.emit("error", new Error("not known to the reflection library"));
    return;
  }
  if (call.cancelled) return;
  const { requestDeserialize, responseSerialize } = reflection.definition;
  const bytes = new ServerBytes(call, requestBytesMax);
  const charge = chargeOf(call);
  const listeners = new Map<string, (request?: object) => void>();
  reflection.handle({
    on: (event: string, listener: (request?: object) => void) => listeners.set(event, listener),
    write: (response: object) => bytes.write(responseSerialize(response)),
  });
  /** Requests that wait for their turn, or for the client to read the last answer. */
  const requests: Buffer[] = [];
  let isBusy = false;
  let hasEnded = false;
  const step = (): void => {
    const request = charge?.isOver === true ? undefined : requests.shift();
    if (request === undefined) return;
    try {
      listeners.get("data")?.(requestDeserialize(request));
    } catch {
      bytes.abort(new MeridianError("BAD_ARGUMENTS", "expected a ServerReflectionRequest"));
    }
    charge?.setOutput(bytes.bufferedBytes + requests.length * waitingBytes);
  };
  const next = (): void => {
    isBusy = requests.length > 0;
    bytes.hold(isBusy);
    if (!isBusy) return hasEnded ? bytes.end() : charge?.setOutput(0);
    if (charge === undefined) step();
    else charge.flow.run(requestCost, step);
  };
  bytes.listen({
    received(request) {
      requests.push(request);
      charge?.setOutput(bytes.bufferedBytes + requests.length * waitingBytes);
      if (!isBusy) next();
    },
    drained: next,
    ended(error) {
      hasEnded = error === undefined;
      if (hasEnded && !isBusy) bytes.end();
    },
  });
}
