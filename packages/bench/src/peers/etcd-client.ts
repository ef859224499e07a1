import { GrpcConnection, type OnAnswer, type Send } from "./grpc-connection.ts";

const reconnectMs = 10;

/** An etcd client that fails over to the next server when its connection is lost. */
export class EtcdClient {
  readonly #addresses: readonly string[];
  #place: number;
  #isClosed = false;
  #connection: GrpcConnection | undefined;

  private constructor(addresses: readonly string[], first: number) {
    this.#addresses = addresses;
    this.#place = first;
  }

  /** Connects, preferring the server at index `first`. Resolves once connected. */
  static async connect(addresses: readonly string[], first: number): Promise<EtcdClient> {
    const client = new EtcdClient(addresses, first);
    await client.#connect();
    return client;
  }

  /** Calls a method. The call fails as lost if the client is disconnected. */
  call(method: string, message: Buffer, onAnswer: OnAnswer): void {
    if (this.#connection === undefined) onAnswer(undefined);
    else this.#connection.call(method, message, onAnswer);
  }

  /** Calls a method and resolves with its response. Rejects if the call is refused or lost. */
  ask(method: string, message: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.call(method, message, (answer) => {
        if (answer === undefined) reject(new Error(`${method} was refused or lost`));
        else resolve(answer);
      });
    });
  }

  /** Closes the connection, and stops reconnecting. */
  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  /**
   * Opens a stream.
   * @throws {Error} if the client is not connected.
   */
  stream(method: string, onMessage: (message: Buffer) => void): Send {
    if (this.#connection === undefined) throw new Error("there is no connection");
    return this.#connection.stream(method, onMessage);
  }

  /** See `GrpcConnection.giveUpOldest`. */
  giveUpOldest(olderThanMs: number): void {
    this.#connection?.giveUpOldest(olderThanMs);
  }

  async #connect(): Promise<void> {
    while (!this.#isClosed) {
      const address = this.#addresses[this.#place % this.#addresses.length] ?? "";
      try {
        this.#connection = await GrpcConnection.connect(address, () => this.#onClose());
        return;
      } catch {
        this.#place += 1;
        await new Promise((resolve) => setTimeout(resolve, reconnectMs));
      }
    }
  }

  #onClose(): void {
    this.#connection = undefined;
    this.#place += 1;
    void this.#connect();
  }
}
