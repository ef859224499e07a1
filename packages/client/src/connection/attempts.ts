import type { Place } from "@meridian/routing";
import { type Liveness, Picker, type Retry } from "@meridian/transport";
import type { MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import { Refusals } from "./refusals.ts";

/** The attempts to open one stream. The view orders them, unless credentials have been refused. */
export class Attempts {
  readonly picker: Picker;
  readonly retry: Retry;
  /** The nodes that have refused the client's credentials since one last accepted them. */
  readonly refusals: Refusals = new Refusals();
  readonly #runtime: Runtime;
  readonly #view: Liveness;

  constructor(runtime: Runtime, view: Liveness) {
    this.#runtime = runtime;
    this.#view = view;
    this.picker = new Picker(runtime);
    this.retry = view.retry();
  }

  /** The place to try now, if possible `node`; undefined if there are no candidates. */
  next(all: readonly Place[], node?: string): Place | undefined {
    const untried = this.refusals.untried(all);
    const contacts = (untried.length > 0 ? untried : all).map((it) => this.#view.contactOf(it));
    return this.picker.ranked(contacts, { node })[0]?.endpoint;
  }

  /** Records that one of `all` was unreachable, stopped responding or refused the client. */
  failed(place: Place, all: readonly Place[], error: MeridianError | undefined): void {
    this.refusals.failed(place, error, this.#runtime.nowMs());
    this.picker.failed(this.#view.contactOf(place));
    // After a refusal, each other node is asked once without backing off.
    if (this.refusals.untried(all).length > 0) this.retry.reset();
    else if (this.retry.attempts > 0 && place.role !== "edge") this.#view.doubt(place.cluster);
  }

  succeeded(place: Place): void {
    this.refusals.clear();
    this.picker.served(this.#view.contactOf(place));
    this.retry.reset();
  }
}
