import { DetourFrame, DetourService, type IDetourOpening, MeridianError } from "@meridian/wire";
import { ruleOfMethod } from "../calls/method-rules.ts";
import type { UnaryCall } from "../calls/unary-call.ts";
import { fromHandler, noDetour } from "../calls/unsent-calls.ts";
import { parseIdentity } from "../identity/identity.ts";
import type { ByteStream } from "../streams/byte-stream.ts";
import { decodeBounded } from "../streams/framed-stream.ts";
import type { Caller } from "../streams/stream.ts";
import { bufferOf, DetourBytes } from "./detour-bytes.ts";
import { DetourPipe } from "./detour-pipe.ts";
import type { DetourMember, Detours } from "./detours.ts";

/** Serves a stream of a method. */
export type ByteAcceptor = (bytes: ByteStream, caller: Caller) => void;

/** Serves the Detour service: passes calls on, or serves those for the node's own cluster. */
export class DetourServer {
  /** The node's methods by path. Its owner fills them. */
  readonly calls: Map<string, UnaryCall> = new Map();
  readonly streams: Map<string, ByteAcceptor> = new Map();
  readonly #detours: Detours;
  readonly #messageBytesMax: number;

  constructor(detours: Detours, messageBytesMax: number) {
    this.#detours = detours;
    this.#messageBytesMax = messageBytesMax;
  }

  /**
   * The method `Call`. Its request may exceed the size of the carried one. Unlike a handler, it may
   * answer that the carried call was not sent.
   */
  readonly call: UnaryCall = {
    path: DetourService.call.path,
    answer: async (bytes, bytesMax, sender) => {
      const { opening, message } = decodeBounded(bytes, DetourFrame, 2 * bytesMax, sender);
      const route = this.#route(opening, sender);
      if (route instanceof MeridianError) throw route;
      return DetourFrame.encode({ message: await this.#answer(route, bufferOf(message)) });
    },
  };

  /** The method `Open`. */
  readonly open: ByteAcceptor = (outer, sender) => {
    const onOpening = (opening: IDetourOpening | undefined): void => {
      const route = this.#route(opening, sender);
      if (route instanceof MeridianError) return carried.abort(route);
      const { cluster, path, caller } = route;
      if (cluster !== this.#detours.cluster) return this.#pipe(route, carried);
      const accept = this.streams.get(path);
      if (accept === undefined) carried.abort(unknown(path));
      else accept(carried, caller);
    };
    const carried = new DetourBytes(outer, { onOpening });
  };

  #route(opening: IDetourOpening | undefined, sender: Caller): Route | MeridianError {
    if (opening === undefined) {
      return new MeridianError("BAD_ARGUMENTS", "the first frame of a detour needs an opening");
    }
    const { cluster, path, caller } = opening;
    if (!mayBeNode(sender) && (caller !== undefined || ruleOfMethod(path).isDetoured !== true)) {
      return new MeridianError("PERMISSION_DENIED", `only nodes may pass ${path} on in this way`);
    }
    const isHere = cluster === this.#detours.cluster;
    if (!isHere && caller !== undefined) return noDetour(`this node is no member of ${cluster}`);
    if (!isHere && !this.#detours.mayPass(cluster)) return withheld(cluster);
    if (caller === undefined) return { cluster, path, caller: sender };
    const { certified, ...proved } = caller;
    const { signal, deadlineMs, requestBytes } = sender;
    const identity = parseIdentity(certified);
    return {
      cluster,
      path,
      caller: { ...proved, identity, signal, deadlineMs, requestBytes, isPassedOn: true },
    };
  }

  async #answer({ cluster, path, caller }: Route, request: Buffer): Promise<Buffer> {
    if (cluster === this.#detours.cluster) {
      const answer = await this.calls.get(path)?.answer(request, this.#messageBytesMax, caller);
      if (answer === undefined) throw unknown(path);
      return Buffer.isBuffer(answer) ? answer : Buffer.concat(answer);
    }
    const outcome = await this.#through(cluster, caller, (member, signal) => {
      const options = { deadlineMs: caller.deadlineMs ?? Infinity, signal, once: true };
      const answer = member.passOn(cluster, caller).call(path, request, options);
      return answer.catch((error: MeridianError) => error);
    });
    if (outcome instanceof MeridianError) throw outcome;
    return outcome;
  }

  #pipe({ cluster, path, caller }: Route, near: ByteStream): void {
    const refuse = () => (this.#detours.mayPass(cluster) ? undefined : withheld(cluster));
    const pipe = new DetourPipe(near, refuse, caller.flow);
    this.#through(cluster, caller, (member) => {
      return pipe.join(member.passOn(cluster, caller).open(path));
    }).catch((error: MeridianError) => pipe.abort(error));
  }

  /** Like `Detours.through`, but its error tells whether the call has left this node. */
  #through<T>(
    cluster: string,
    { signal }: Caller,
    use: (member: DetourMember, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    let hasLeft = false;
    return this.#detours
      .through(cluster, signal, (member, abandoned) => ((hasLeft = true), use(member, abandoned)))
      .catch((error: MeridianError) =>
        Promise.reject(hasLeft ? fromHandler(error) : noDetour(error.description)),
      );
  }
}

interface Route {
  readonly cluster: string;
  readonly path: string;
  readonly caller: Caller;
}

/** Without certificates that have roles, every caller may call the methods of nodes. */
function mayBeNode({ identity, identities = [], isEncrypted }: Caller): boolean {
  return identity?.role === "node" || isEncrypted !== true || identities.length === 0;
}

function withheld(cluster: string): MeridianError {
  return noDetour(`a residency keeps data of ${cluster} out of this node's region`);
}

function unknown(path: string): MeridianError {
  return new MeridianError("UNSUPPORTED", `a detour does not carry ${path}`);
}
