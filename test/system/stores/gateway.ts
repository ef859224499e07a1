/** A key as etcd's JSON gateway returns it. */
export interface Kv {
  readonly key: string;
  readonly value?: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly version: string;
  readonly lease?: string;
}

/** The fields of all answers that the tests read. */
export interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly Kv[];
  readonly message?: string;
  readonly ID?: string;
  readonly TTL?: string;
  readonly [field: string]: unknown;
}

export const base64 = (text: string | Buffer): string => Buffer.from(text).toString("base64");

/** A client of etcd's JSON gateway. */
export class Gateway {
  readonly address: string;

  constructor(address: string) {
    this.address = address;
  }

  /** A refusal is an answer with a `message`. */
  async call(method: string, request: object = {}): Promise<Answer> {
    const options = { method: "POST", body: JSON.stringify(request) };
    const signal = AbortSignal.timeout(30_000);
    const response = await fetch(`http://${this.address}/v3/${method}`, { ...options, signal });
    return (await response.json()) as Answer;
  }

  async must(method: string, request: object = {}): Promise<Answer> {
    const answer = await this.call(method, request);
    if (answer.message !== undefined) throw new Error(`${method}: ${answer.message}`);
    return answer;
  }

  /** Returns the revision. */
  async put(key: string, value: string | Buffer, more: object = {}): Promise<number> {
    const { header } = await this.must("kv/put", {
      key: base64(key),
      value: base64(value),
      ...more,
    });
    return Number(header.revision);
  }

  /** The keys with a prefix that ends in a slash. */
  async list(prefix: string, more: object = {}): Promise<readonly Kv[]> {
    const range = { key: base64(prefix), range_end: base64(`${prefix.slice(0, -1)}0`) };
    return (await this.must("kv/range", { ...range, ...more })).kvs ?? [];
  }

  async grant(TTL: number, ID: number = 0): Promise<string> {
    return (await this.must("lease/grant", { TTL, ID })).ID ?? "";
  }

  async leases(): Promise<readonly string[]> {
    const { leases = [] } = (await this.must("lease/leases")) as { leases?: { ID: string }[] };
    return leases.map(({ ID }) => ID).sort();
  }
}
