import grpc from "@grpc/grpc-js";
import type { Tls } from "@meridian/transport";
import {
  AdminService,
  decodeStatusDetails,
  type MeridianError,
  type Method,
  STATUS_DETAILS_KEY,
} from "@meridian/wire";

import { channelOptions, credentialsFor } from "../regions/generic-client.ts";

/** A method of `Admin`. */
export type MethodName = keyof typeof AdminService;

/** How a call has ended, as a client without the SDK sees it. */
export interface Outcome {
  /** The name of the gRPC status, or HANGS. */
  readonly status: string;
  /** The error in the status details, if it has one. */
  readonly error: MeridianError | undefined;
  readonly ms: number;
}

/** A caller's certificate, or its bearer token and the CA. */
export interface Login {
  readonly tls: Pick<Tls, "authority"> & Partial<Tls>;
  readonly bearer?: string;
}

/** Calls a method without a deadline, as `grpcurl` does, and gives up after `patienceMs`. */
export async function outcomeOf(
  address: string,
  { tls, bearer }: Login,
  [name, sample]: readonly [MethodName, object],
  patienceMs: number = 60_000,
  onMessage: (bytes: Buffer) => unknown = () => undefined,
): Promise<Outcome> {
  const { path, request } = AdminService[name] as Method<object, object>;
  const credentials = credentialsFor(address, tls.authority, tls.key, tls.certificate);
  const key = `${address} ${bearer} ${String(tls.certificate)}`;
  const client = clients.get(key) ?? new grpc.Client(address, credentials, channelOptions);
  clients.set(key, client);
  const metadata = new grpc.Metadata();
  if (bearer !== undefined) metadata.set("authorization", `Bearer ${bearer}`);
  const startedMs = performance.now();
  // On the wire, a unary response is a stream of one message.
  const call = client.makeServerStreamRequest(
    path,
    (it: object) => request.encode(it),
    (bytes) => bytes,
    sample,
    metadata,
  );
  const timer = setTimeout(() => call.cancel(), patienceMs);
  const ended = await new Promise<grpc.StatusObject>((resolve) => {
    call
      .on("error", () => undefined)
      .on("status", resolve)
      .on("data", onMessage);
  });
  clearTimeout(timer);
  const [details] = ended.metadata.get(STATUS_DETAILS_KEY);
  const error = Buffer.isBuffer(details) ? decodeStatusDetails(details) : undefined;
  const status = ended.code === grpc.status.CANCELLED ? "HANGS" : grpc.status[ended.code];
  return { status, error, ms: performance.now() - startedMs };
}

/** One connection for each node and login. */
const clients = new Map<string, grpc.Client>();

/** Closes the connections of `outcomeOf`. */
export function closeCallers(): void {
  for (const client of clients.values()) client.close();
  clients.clear();
}
