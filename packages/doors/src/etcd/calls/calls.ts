import type { ClusterView, Pipeline, Principal, Protocol } from "@meridian/serving";
import type { Guard, Login } from "../auth/guard.ts";
import type { CallName } from "../protocol/rules.ts";
import { errorOfRefusal, unreadable, refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import {
  type Answer,
  type EtcdCall,
  type EtcdOutcome,
  etcdProtocol,
  type EtcdRequest,
  isRead,
} from "./meaning.ts";
import { settledIn } from "./settled-answers.ts";

/** The permission for an open watch or stream. The caller may lose it while the stream is open. */
export interface Permit {
  /**
   * Checks that the caller still has permission, and audits a denial.
   * @throws {EtcdError}
   */
  confirm(): void;
}

/** Passes the requests of etcd clients through the node's pipeline. */
export class EtcdCalls {
  readonly #pipeline: Pipeline;
  readonly #node: ClusterView;
  readonly #store: Store;
  /** Set once the store has moved away. Every call is then turned back with it. */
  turnedBack: Error | undefined;
  readonly #guard: Guard;
  readonly #protocol: Protocol<EtcdRequest, EtcdOutcome>;
  #authority: readonly unknown[] = [];

  constructor(store: Store, guard: Guard) {
    this.#pipeline = store.pipeline;
    this.#node = store.node;
    this.#store = store;
    this.#guard = guard;
    const indexOf = (revision: number): number => store.revisions.upTo(revision);
    this.#protocol = etcdProtocol(store.root, (key) => store.pathOf(key), indexOf);
  }

  /** Identifies a caller. */
  identify(caller: Caller, { identities }: Login = this.#guard.authenticate(caller)): Principal {
    const { region } = this.#node.place;
    const meter = this.#pipeline.storeMeters.of(this.#store.root);
    return this.#pipeline.identify(caller.way, identities, caller.address, region, meter);
  }

  /**
   * Executes a request if the caller is currently allowed to make it. A read may catch up with
   * newer accounts, so it is checked again if they have changed when it has its answer.
   * @throws {EtcdError}
   */
  serve<T>(
    name: CallName,
    message: object | undefined,
    caller: Caller,
    run: (call: EtcdCall) => T,
    login: Login = this.#guard.authenticate(caller),
  ): T {
    const request = { name, message, caller };
    const principal = this.identify(caller, login);
    const call = this.#pipeline.begin(this.#protocol, principal, request, caller.traceparent);
    call.isRecall = caller.ticket?.isApplied === true;
    const { settlement } = this.#pipeline;
    let result: T;
    try {
      if (this.turnedBack !== undefined) throw this.turnedBack;
      if (call.refusal !== undefined) throw errorOfRefusal(call.refusal);
      // A call waits out a change of leader. As in etcd, an open stream always accepts watches.
      const isRefused = !this.#node.serving && caller.requiresLeader && name !== "Watch/Create";
      if (isRefused) throw refusal("noLeader");
      // Keys, users and access rules all come from the tree.
      if (!this.#node.isReadable && name !== "Maintenance/Status") throw unreadable(this.#node);
      if (login.isChecked !== true) this.#guard.check(name, message, login);
      result = run(call);
    } catch (error) {
      call.end({ error });
      throw error;
    }
    if (!(result instanceof Promise)) {
      call.end({ answer: result as Answer | undefined });
      return settlement.isPending && result ? (this.#settled(result) as T) : result;
    }
    const fail = (error: unknown): Promise<never> => {
      call.end({ error });
      if (!settlement.isPending) throw error;
      return this.#settled(error as Error).then((known) => Promise.reject(known));
    };
    return result.then((answer: Answer | undefined) => {
      try {
        if (this.#guard.accounts !== login.accounts && isRead(request))
          this.#guard.confirm(request);
      } catch (error) {
        return fail(error);
      }
      call.end({ answer });
      return settlement.isPending ? this.#settled(answer) : answer;
    }, fail) as T;
  }

  /** Resolves with an outcome once the writes that it may reveal have settled. */
  async #settled<T>(outcome: T): Promise<T> {
    await settledIn(this.#store);
    return outcome;
  }

  /** A version that changes whenever an open permit may have been revoked. */
  get authority(): unknown {
    const now = [
      this.#guard.rules,
      this.#guard.stores,
      this.#guard.accounts,
      this.#guard.zones,
      this.#pipeline.isOutdated,
    ];
    if (now.some((part, at) => part !== this.#authority[at])) this.#authority = now;
    return this.#authority;
  }

  /** The permit for a long-lived call. As in etcd, it remains valid after the token expires. */
  permitOf({ caller: principal, request }: Pick<EtcdCall, "caller" | "request">): Permit {
    const confirm = (): void => {
      try {
        const outdated = this.#pipeline.refuseOutdated(principal);
        if (outdated !== undefined) throw errorOfRefusal(outdated);
        this.#guard.confirm(request);
      } catch (error) {
        const { audit } = this.#pipeline;
        if (audit !== undefined) this.#protocol.report(audit, principal, request, { error });
        throw error;
      }
    };
    return { confirm };
  }
}
