import type { AdmissionControl, FlowOwner } from "@meridian/transport";

/** Lets all clients of a store share one part of the node, however many they are. */
export function admissionOf(admission: AdmissionControl, store: string): AdmissionControl {
  return { flow: (owner) => admission.flow(new StoreClient(owner, store)) };
}

/** Reads its client's fields late: a client may ask for its flow before it has set them. */
class StoreClient implements FlowOwner {
  readonly store: string;
  readonly #client: FlowOwner;

  constructor(client: FlowOwner, store: string) {
    this.#client = client;
    this.store = store;
  }

  get address(): string {
    return this.#client.address;
  }

  get identities(): readonly string[] {
    return this.#client.identities;
  }

  onDelayed(): void {
    this.#client.onDelayed?.();
  }
}
