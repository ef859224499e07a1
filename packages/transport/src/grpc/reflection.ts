import type {
  ServerDuplexStream,
  ServiceDefinition,
  UntypedServiceImplementation,
} from "@grpc/grpc-js";
import {
  type Encodable,
  type IReflectionRequest,
  type IReflectionResponse,
  MeridianError,
  ReflectionRequest,
  ReflectionResponse,
} from "@meridian/wire";
import type { ProtoFile } from "@meridian/wire/protos";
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

/** What reflection tells of a server. */
interface Described {
  readonly services: readonly string[];
  readonly files: readonly ProtoFile[];
}

type Call = ServerDuplexStream<Buffer, Buffer>;

/**
 * Adds server reflection through `add`, for tools like grpcurl. The descriptors are generated
 * ahead, because @grpc/reflection builds them in one step that is as long as an election timeout.
 * They are loaded on the first request, since most nodes never need them.
 */
export function addReflection(
  add: (definition: ServiceDefinition, handlers: UntypedServiceImplementation) => void,
  services: readonly string[],
): void {
  const handle = (call: Call): void => {
    import("@meridian/wire/protos").then(
      ({ PROTO_FILES: files }) => serve(call, { services, files }),
      (error: unknown) => call.emit("error", error),
    );
  };
  for (const path of reflectionPaths) {
    const info = { path, requestStream: true, responseStream: true };
    add(definitionOf({ info }), { info: handle });
  }
}

function answerTo(
  request: IReflectionRequest,
  { services, files }: Described,
): Encodable<IReflectionResponse> {
  const { fileByFilename: name, fileContainingSymbol: symbol } = request;
  if (request.fileContainingExtension.length > 0 || request.allExtensionNumbersOfType !== "")
    return notFound("the protocol has no extensions");
  if (name === "" && symbol === "")
    return { services: { services: services.map((each) => ({ name: each })) } };
  // A method or a field is in the file of its service or message.
  const declares = (outer: string): boolean => `${symbol}.`.startsWith(`${outer}.`);
  const file = files.find((it) => it.name === name || it.symbols.some(declares));
  if (file === undefined) return notFound(`the protocol has no ${name || symbol}`);
  const needed = new Set([file]);
  for (const { imports } of needed)
    for (const other of files) if (imports.includes(other.name)) needed.add(other);
  return { files: { descriptors: [...needed].map((it) => Buffer.from(it.descriptor, "base64")) } };
}

/** gRPC's status NOT_FOUND. */
function notFound(message: string): Encodable<IReflectionResponse> {
  return { error: { code: 5, message } };
}

/** Answers the requests of a call, each in its caller's turn. */
function serve(call: Call, described: Described): void {
  if (call.cancelled) return;
  const bytes = new ServerBytes(call, requestBytesMax);
  bytes.holdsEnd = true;
  const charge = chargeOf(call);
  /** Requests that wait for their turn, or for the client to read the last answer. */
  const requests: Buffer[] = [];
  let isBusy = false;
  const step = (): void => {
    const request = charge?.isOver === true ? undefined : requests.shift();
    if (request === undefined) return;
    try {
      const asked = ReflectionRequest.decode(request);
      const echo = { validHost: asked.host, originalRequest: request };
      bytes.write(ReflectionResponse.encode({ ...echo, ...answerTo(asked, described) }));
    } catch {
      bytes.abort(new MeridianError("BAD_ARGUMENTS", "expected a ServerReflectionRequest"));
    }
    charge?.setOutput(bytes.bufferedBytes + requests.length * waitingBytes);
  };
  const next = (): void => {
    isBusy = requests.length > 0;
    bytes.hold(isBusy);
    if (!isBusy) return charge?.setOutput(0);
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
      if (error === undefined) bytes.end();
    },
  });
}
