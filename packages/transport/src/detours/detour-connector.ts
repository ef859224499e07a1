import { DetourFrame, DetourService, type MeridianError } from "@meridian/wire";
import { fromDetour } from "../calls/unsent-calls.ts";
import type { ChannelConnector, UnaryOptions } from "../channel-connector.ts";
import { identityUri } from "../identity/identity.ts";
import type { ByteStream } from "../streams/byte-stream.ts";
import type { Caller } from "../streams/stream.ts";
import { bufferOf, DetourBytes } from "./detour-bytes.ts";

/** Carries calls and streams to a cluster through the node that another connector reaches. */
export class DetourConnector implements ChannelConnector {
  readonly #via: ChannelConnector;
  readonly #cluster: string;
  readonly #caller: Caller | undefined;

  /** With `caller`, the node must be a member of the cluster, and serves that caller. */
  constructor(via: ChannelConnector, cluster: string, caller?: Caller) {
    this.#via = via;
    this.#cluster = cluster;
    this.#caller = caller;
  }

  open(path: string): ByteStream {
    const outer = this.#via.open(DetourService.open.path);
    const carried = new DetourBytes(outer, { isLastHop: this.#isLastHop });
    outer.write(this.#opening(path));
    return carried;
  }

  async call(path: string, request: Buffer, options: UnaryOptions): Promise<Buffer> {
    const answer = await this.#via
      .call(DetourService.call.path, this.#opening(path, request), options)
      .catch((error: MeridianError) => Promise.reject(fromDetour(error, this.#isLastHop)));
    return bufferOf(DetourFrame.decode(answer).message);
  }

  close(): void {
    this.#via.close();
  }

  get #isLastHop(): boolean {
    return this.#caller !== undefined;
  }

  #opening(path: string, message?: Buffer): Buffer {
    const from = this.#caller;
    const caller = from && {
      address: from.address,
      certified: from.identity && identityUri(from.identity),
      identities: from.identities,
      isEncrypted: from.isEncrypted,
      traceparent: from.traceparent,
    };
    return DetourFrame.encode({ opening: { cluster: this.#cluster, path, caller }, message });
  }
}
