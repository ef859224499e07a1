import type { ServerWritableStream } from "@grpc/grpc-js";
import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthService,
  MeridianError,
  ServingStatus,
} from "@meridian/wire";
import { unaryCall } from "../calls/unary-call.ts";
import { service, type ServedService } from "./services.ts";
import type { Serving } from "./serving.ts";

/**
 * The standard grpc.health.v1.Health service. The grpc-health-check package is not used, because it
 * parses its proto file at startup, which costs 25 ms and 6 MB just to encode two numbers.
 */
export class Health {
  readonly #services: ReadonlySet<string>;
  readonly #watchers = new Set<() => void>();
  #serving = false;

  /**
   * `services` lists the full names of the services on this node. All share the state of the node.
   */
  constructor(services: Iterable<string>) {
    this.#services = new Set(["", ...services]);
  }

  setServing(serving: boolean): void {
    if (serving === this.#serving) return;
    this.#serving = serving;
    for (const tell of this.#watchers) tell();
  }

  served(serving: Serving): ServedService {
    const check = unaryCall(HealthService.check, ({ service: name }) => {
      if (this.#services.has(name)) return { status: this.#status() };
      throw new MeridianError("NO_NODE", `unknown service "${name}"`);
    });
    const list = unaryCall(HealthService.list, () => {
      const value = { status: this.#status() };
      return { statuses: Array.from(this.#services, (key) => ({ key, value })) };
    });
    const watch = (call: ServerWritableStream<Buffer, Buffer>): void => this.#watch(call);
    return service(HealthService, [check, list], { watch }, serving);
  }

  #status(): ServingStatus {
    return this.#serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  #watch(call: ServerWritableStream<Buffer, Buffer>): void {
    const known = this.#services.has(HealthCheckRequest.decode(call.request).service);
    // The stream must not keep a large request alive.
    call.request = Buffer.alloc(0);
    const tell = (): void => {
      const status = known ? this.#status() : ServingStatus.SERVICE_UNKNOWN;
      call.write(HealthCheckResponse.encode({ status }));
    };
    this.#watchers.add(tell);
    call.once("cancelled", () => this.#watchers.delete(tell));
    tell();
  }
}
