import type { EtcdRequest } from "../calls/meaning.ts";
import { ruleOf } from "../protocol/rules.ts";
import { admitted } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import type { Guard, Login } from "./guard.ts";

/**
 * Keeps a member that lags from judging by old accounts. Suppose root changes ann's roles at member
 * 1, and ann's next request reaches member 2 before that change does. If member 2 would refuse the
 * request, it catches up first. So it does before every write, which it could not take back.
 */
export class CurrentAccounts {
  readonly #store: Store;
  readonly #guard: Guard;

  constructor(store: Store, guard: Guard) {
    this.#store = store;
    this.#guard = guard;
  }

  /**
   * Calls `serve`, which executes or refuses a unary request. Given a `failure`, it must refuse.
   * @throws {EtcdError}
   */
  judge<T>(
    request: EtcdRequest,
    login: Login,
    serve: (login?: Login, failure?: Error) => T,
  ): T | Promise<Awaited<T>> {
    const { caller } = request;
    const again = (failure?: Error) => admitted(caller, 0, () => serve(undefined, failure));
    const anew = () => again();
    const { effect, proof } = ruleOf(request.name, request.message);
    if (effect !== "none")
      return this.#store.catchUpToWrite(caller).then(anew, again) as Promise<Awaited<T>>;
    const isLocal = proof === "position";
    if (isLocal || this.#store.node.leader === undefined) return serve(login);
    try {
      this.#guard.check(request.name, request.message, login);
    } catch {
      // A member that cannot catch up refuses the request by the accounts that it has.
      return this.#store.catchUp().then(anew, anew) as Promise<Awaited<T>>;
    }
    return serve({ ...login, isChecked: true });
  }
}
