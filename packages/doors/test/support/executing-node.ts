import type { Caller, CoordinationHandlers } from "@meridian/transport";
import {
  type Encodable,
  ExecuteResponse,
  type IExecuteResponse,
  type IRequest,
  MeridianError,
  Request,
} from "@meridian/wire";
import { OwnNode } from "../../src/node/own-node.ts";

const deadlineMs = 10_000;

/** A door's own node, at which a test can also execute operations without a session. */
export class ExecutingNode extends OwnNode {
  readonly #coordination: CoordinationHandlers;
  readonly #caller: Caller;

  constructor(coordination: CoordinationHandlers, region: string = "") {
    super(coordination, region);
    this.#coordination = coordination;
    const { signal } = new AbortController();
    this.#caller = { door: "zookeeper", address: "", region, signal, deadlineMs };
  }

  /** @throws {MeridianError} if the node rejects the operation. */
  async execute(request: Encodable<IRequest>): Promise<IExecuteResponse> {
    // Encoding fills in omitted fields, as it does for a request sent over a socket.
    const whole = Request.decode(Request.encode({ ...request, deadlineMs }));
    const executed = await this.#coordination.execute(whole, this.#caller);
    const { error } = executed.response;
    if (error !== undefined) throw MeridianError.fromWire(error);
    return ExecuteResponse.decode(ExecuteResponse.encode(executed));
  }
}
