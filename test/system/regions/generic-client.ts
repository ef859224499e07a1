/** A client made of the `.proto` files and a gRPC library alone, as other languages have it. */
import { join } from "node:path";
import { checkServerIdentity } from "node:tls";

import grpc, { type ClientReadableStream, type ServiceError } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { parseAddress } from "@meridian/input";
import { decodeStatusDetails, STATUS_DETAILS_KEY } from "@meridian/wire";

import { root } from "../support/program.ts";

/** The parts of a unary response that tests look at. */
export interface PlainAnswer {
  readonly response: {
    readonly consistency: string;
    readonly provisional: boolean;
    readonly node?: { readonly data: Buffer; readonly stat: { readonly version: number } };
  };
  readonly servedBy: { readonly cluster: string; readonly node: string };
  readonly token: string;
}

interface WatchMessage {
  readonly events: { readonly events: readonly { readonly data: Buffer }[] };
  readonly token: string;
}

/** What a watch has reported so far. */
export interface PlainWatch {
  /** The data of each event. */
  readonly values: string[];
  token: string;
  /** The code with which the watch ended; undefined while it runs. */
  code: string | undefined;
  cancel(): void;
}

type Stub = grpc.Client & Record<string, (...args: unknown[]) => unknown>;

const options = {
  includeDirs: [join(root, "protos")],
  enums: String,
  longs: Number,
  defaults: true,
};
const service = loadSync("meridian/v1/coordination.proto", options)["meridian.v1.Coordination"];
const Stub = grpc.makeGenericClientConstructor(service as grpc.ServiceDefinition, "Coordination");

/** Meridian's code for a failed call, or gRPC's own if no node gave one. */
export function codeOf(error: unknown): string {
  const { metadata, code } = error as ServiceError;
  const [details] = metadata.get(STATUS_DETAILS_KEY);
  return (Buffer.isBuffer(details) && decodeStatusDetails(details)?.code) || `gRPC ${code}`;
}

/**
 * Channel options for a node's IP address. grpc-js would send it as the TLS server name, which
 * Node 26 refuses.
 */
export const channelOptions: grpc.ChannelOptions = {
  "grpc.enable_http_proxy": 0,
  "grpc.ssl_target_name_override": "node",
};

/** Credentials for `channelOptions`, which still check the node's certificate for its address. */
export function credentialsFor(
  address: string,
  ...[authority, key, certificate]: readonly (string | Buffer | undefined)[]
): grpc.ChannelCredentials {
  const pem = (text?: string | Buffer) => (text === undefined ? null : Buffer.from(text));
  const { host } = parseAddress(address);
  return grpc.credentials.createSsl(pem(authority), pem(key), pem(certificate), {
    checkServerIdentity: (_, presented) => checkServerIdentity(host, presented),
  });
}

/** Calls the Coordination service of one node. */
export class GenericClient implements Disposable {
  readonly #stub: Stub;

  constructor(address: string, credentials = grpc.credentials.createInsecure()) {
    const settings = { ...channelOptions, "grpc.use_local_subchannel_pool": 1 };
    this.#stub = new Stub(address, credentials, settings) as Stub;
  }

  call(method: string, request: object, deadlineMs: number = 30_000): Promise<PlainAnswer> {
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, answer: PlainAnswer): void => {
        if (error === null) resolve(answer);
        else reject(error);
      };
      this.#stub[method]?.(request, { deadline: Date.now() + deadlineMs }, done);
    });
  }

  /** Writes a text whatever the node's version. */
  set(path: string, text: string, given: object = {}, deadlineMs?: number): Promise<PlainAnswer> {
    const request = { set: { path, data: Buffer.from(text) }, anyVersion: true, options: given };
    return this.call("Set", request, deadlineMs);
  }

  get(path: string, given: object = {}, deadlineMs?: number): Promise<PlainAnswer> {
    return this.call("Get", { get: { path }, options: given }, deadlineMs);
  }

  watch(path: string, given: object = {}): PlainWatch {
    const request = { watch: { path, withData: true }, options: given };
    const stream = this.#stub["Watch"]?.(request) as ClientReadableStream<WatchMessage>;
    const watch: PlainWatch = {
      values: [],
      token: "",
      code: undefined,
      cancel: () => stream.cancel(),
    };
    stream.on("data", ({ events, token }: WatchMessage) => {
      watch.values.push(...events.events.map(({ data }) => data.toString()));
      watch.token = token;
    });
    stream.on("error", (error) => (watch.code = codeOf(error)));
    return watch;
  }

  [Symbol.dispose](): void {
    this.#stub.close();
  }
}
