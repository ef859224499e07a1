import type { IRequest, IResponse, MeridianError } from "@meridian/wire";
import { isEphemeral } from "../operations/request.ts";

/** Maximum number of paths that a session tracks. */
const pathsMax = 10_000;

/** The ephemeral nodes that a session may own. A node that another client deletes still counts. */
export class OwnedNodes {
  /** Undefined once the list is incomplete. */
  #paths: Set<string> | undefined = new Set();

  /** The paths, or undefined if there were too many to track. */
  get paths(): ReadonlySet<string> | undefined {
    return this.#paths;
  }

  /** Records the answer to a write that creates ephemeral nodes. */
  add(request: IRequest, response: IResponse, error: MeridianError | undefined): void {
    if (error !== undefined && error.code !== "UNKNOWN") return;
    const results = response.multi?.parts ?? [response];
    for (const [at, { create }] of (request.multi?.operations ?? [request]).entries()) {
      if (create === undefined || !isEphemeral(create.mode)) continue;
      // Without an outcome, a sequential node is known only by its name before the number.
      this.#note(error === undefined ? results[at]?.node?.path : create.path);
    }
  }

  /** Records that a node was deleted. */
  delete(path: string): void {
    if (!this.#paths?.size) return;
    this.#paths.delete(path);
    this.#paths.delete(path.replace(/\d{10}$/, ""));
  }

  /** Whether every node is known to pass a test. */
  every(passes: (path: string) => boolean): boolean {
    return this.#paths !== undefined && [...this.#paths].every(passes);
  }

  #note(path: string | undefined): void {
    if (!path || this.#paths?.size === pathsMax) this.#paths = undefined;
    else this.#paths?.add(path);
  }
}
