/** A client of the Recipes service, made of the `.proto` files and a gRPC library alone. */
import { join } from "node:path";

import grpc, { type ServiceError } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

import { until } from "../support/condition.ts";
import { root } from "../support/program.ts";
import { codeOf } from "./generic-client.ts";

/** The fields of all answers of the service. Each answer has some of them. */
export interface RecipeAnswer {
  readonly session: string;
  readonly timeoutMs: number;
  readonly held: boolean;
  readonly node: string;
  readonly data: Buffer;
  readonly fencingToken: number;
  readonly value: number;
  readonly token: string;
}

type Stub = grpc.Client & Record<string, (...args: unknown[]) => unknown>;

const options = { includeDirs: [join(root, "protos")], longs: Number, defaults: true };
const service = loadSync("meridian/v1/recipes.proto", options)["meridian.v1.Recipes"];
const Stub = grpc.makeGenericClientConstructor(service as grpc.ServiceDefinition, "Recipes");
const repeatable = [grpc.status.UNAVAILABLE, grpc.status.DEADLINE_EXCEEDED, grpc.status.UNKNOWN];

/** Calls the Recipes service of several nodes, each call at the next. */
export class RecipeClient implements Disposable {
  readonly #stubs: readonly Stub[];
  #calls = 0;

  constructor(...addresses: readonly string[]) {
    const settings = {
      "grpc.enable_http_proxy": 0,
      "grpc.use_local_subchannel_pool": 1,
      "grpc.max_reconnect_backoff_ms": 1_000,
    };
    const credentials = grpc.credentials.createInsecure();
    this.#stubs = addresses.map((address) => new Stub(address, credentials, settings) as Stub);
  }

  /** Makes one attempt. */
  once(method: string, request: object, deadlineMs: number = 30_000): Promise<RecipeAnswer> {
    const stub = this.#stubs[this.#calls++ % this.#stubs.length];
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, answer: RecipeAnswer): void => {
        if (error === null) resolve(answer);
        else reject(error);
      };
      stub?.[method]?.(request, { deadline: Date.now() + deadlineMs }, done);
    });
  }

  /** Repeats a call on the failures for which the service allows it. */
  async call(method: string, request: object, deadlineMs?: number): Promise<RecipeAnswer> {
    const outcome = await until(`${method} is answered`, 60_000, () => {
      return this.once(method, request, deadlineMs).catch((error: unknown) => {
        if (repeatable.includes((error as ServiceError).code)) throw error;
        return error as Error;
      });
    });
    if (outcome instanceof Error) throw outcome;
    return outcome;
  }

  /** Opens a session that outlasts a test without renewals. */
  async open(path: string): Promise<string> {
    return (await this.call("OpenSession", { path, timeoutMs: 3_600_000 })).session;
  }

  /** The code with which a call is refused, or "". */
  refusal(method: string, request: object): Promise<string> {
    return this.call(method, request).then(() => "", codeOf);
  }

  [Symbol.dispose](): void {
    for (const stub of this.#stubs) stub.close();
  }
}
