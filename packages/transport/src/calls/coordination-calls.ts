import {
  CoordinationService,
  ErrorCode,
  MeridianError,
  PeerService,
  Request,
  type Encodable,
  type ICallOptions,
  type IError,
  type IExecuteResponse,
  type IRequest,
} from "@meridian/wire";
import { largeMessageBytes } from "../flow.ts";
import type { CoordinationHandlers, ForwardedHandlers } from "../service.ts";
import type { Caller } from "../streams/stream.ts";
import { ruleOfRequest } from "./request-rules.ts";
import { unaryCall, type UnaryCall } from "./unary-call.ts";

/** The unary methods of the Coordination service: Execute, and one method for each operation. */
export function coordinationCalls(handlers: CoordinationHandlers): readonly UnaryCall[] {
  const { execute, create, set, delete: remove, multi, sync } = CoordinationService;
  const { get, exists, children } = CoordinationService;
  const run = (
    operation: Partial<IRequest>,
    { options }: { readonly options: ICallOptions | undefined },
    caller: Caller,
  ): Promise<Answer> => answerCall(handlers, { ...NO_OPERATION, ...operation }, options, caller);
  return [
    unaryCall(execute, (call, caller) => run(call.request ?? {}, call, caller), hasLargeValue),
    unaryCall(create, (call, caller) => run({ create: call.create }, call, caller)),
    unaryCall(set, (call, caller) => run({ set: versioned(call.set, call) }, call, caller)),
    unaryCall(remove, (call, caller) => {
      return run({ delete: versioned(call.delete, call) }, call, caller);
    }),
    unaryCall(multi, (call, caller) => run({ multi: call.multi }, call, caller)),
    unaryCall(sync, (call, caller) => run({ sync: call.sync }, call, caller)),
    unaryCall(get, (call, caller) => run({ get: call.get }, call, caller), hasLargeValue),
    unaryCall(exists, (call, caller) => run({ exists: call.exists }, call, caller)),
    unaryCall(
      children,
      (call, caller) => run({ children: call.children }, call, caller),
      hasLargeValue,
    ),
  ];
}

/** The unary method through which other nodes forward their clients' calls, if it is served. */
export function forwardedCalls(handlers: ForwardedHandlers | undefined): readonly UnaryCall[] {
  if (handlers === undefined) return [];
  return [
    unaryCall(PeerService.forward, (call, sender) => handlers.execute(call, sender), hasLargeValue),
  ];
}

type Answer = Encodable<IExecuteResponse>;

const DEADLINE_MS_MAX = 0xffff_ffff;
const NO_OPERATION = Request.decode(new Uint8Array(0));

/** Executes a call. A refusal becomes its error, because simple tools see only call errors. */
export async function answerCall(
  handlers: CoordinationHandlers,
  request: IRequest,
  options: ICallOptions | undefined,
  caller: Caller,
): Promise<Answer> {
  const carrier = ruleOfRequest(request)?.carrier;
  if (carrier !== "execute" && carrier !== "both") {
    const message = "the request has no operation, or the operation requires a stream";
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  const deadlineMs = Math.min(Math.ceil(caller.deadlineMs ?? 0), DEADLINE_MS_MAX);
  const numbered = { ...request, ...overridden(request, options), id: 0, sequence: 0, deadlineMs };
  const executed = await handlers.execute(numbered, caller, options);
  const { error } = executed.response;
  if (error === undefined) return executed;
  throw MeridianError.fromWire({ ...error, message: explained(error, request) }, executed.token);
}

/** The fields of a request that the options of its call replace. */
function overridden(request: IRequest, options: ICallOptions | undefined): Partial<IRequest> {
  if (options === undefined) return {};
  return {
    consistency: options.consistency || request.consistency,
    maxStalenessMs: options.maxStalenessMs || request.maxStalenessMs,
    after: [...request.after, ...options.after],
    region: options.region || request.region,
  };
}

function versioned<Write extends { readonly version: number }>(
  write: Write | undefined,
  { anyVersion }: { readonly anyVersion: boolean },
): Write | undefined {
  if (write === undefined || !anyVersion) return write;
  if (write.version <= 0) return { ...write, version: -1 };
  const message = `any_version contradicts version ${write.version}: set only one of them`;
  throw new MeridianError("BAD_ARGUMENTS", message);
}

/** Adds the remedy to a refusal that a forgotten version may have caused. */
function explained({ code, message = "" }: Encodable<IError>, request: IRequest): string {
  if (code !== ErrorCode.BAD_VERSION || !message.includes("expected version 0 ")) return message;
  const isSingle = (request.set ?? request.delete) !== undefined;
  const remedy = isSingle ? "set any_version (or a version of -1)" : "pass a version of -1";
  return `${message}; an absent version means 0: to match any version, ${remedy}`;
}

function hasLargeValue({ response }: Answer): boolean {
  const children = response?.children?.children;
  const bytes = children?.reduce(
    (sum, { path = "", data }) => sum + path.length + (data?.byteLength ?? 0),
    0,
  );
  return (bytes ?? response?.node?.data?.byteLength ?? 0) >= largeMessageBytes;
}
