import {
  ChangeFollower,
  OtherClusters,
  decodeTransaction,
  silentLog,
  systemClock,
} from "@meridian/serving";
import { openChannel } from "@meridian/transport";

import { CommittedHistory } from "../../watch-model/committed-history.ts";
import { until } from "./condition.ts";

/** A position in the history of a cluster. */
interface Position {
  readonly cluster: string;
  readonly incarnation: number;
  readonly index: number;
}

/**
 * Records what a cluster commits, from its change stream, over connections that are not cut. Tests
 * compare their other observations with this record.
 */
export class HistoryReader implements Disposable {
  readonly history: CommittedHistory;
  readonly #follower: ChangeFollower;
  readonly #channels: readonly ReturnType<typeof openChannel>[];
  #position: Position;
  #failure: string | undefined;

  /** Starts reading at a position, from any available node. */
  constructor(
    addresses: readonly string[],
    from: Position,
    onTransaction?: (transaction: ReturnType<typeof decodeTransaction>) => void,
  ) {
    this.#position = from;
    this.history = new CommittedHistory(from.index);
    this.#channels = addresses.map((address) => openChannel(address));
    this.#follower = new ChangeFollower({
      consumer: "history",
      region: from.cluster,
      ownOnly: true,
      producers: addresses.map((address) => ({
        ...from,
        node: address,
        address,
        region: "",
        role: "",
      })),
      follow: (address) => (handler) => this.#channels[addresses.indexOf(address)]!.follow(handler),
      view: new OtherClusters({
        clock: systemClock,
        random: Math.random,
        node: "reader",
        region: "",
        topology: () => [],
        channelTo: undefined,
      }).view,
      from: () => this.#position,
      onSeed: () => (this.#failure = "the change stream began anew: the history has a gap"),
      onTransactions: (transactions, costBytes, to) => {
        for (const transaction of transactions.map(decodeTransaction)) {
          onTransaction?.(transaction);
          const { index, changes } = transaction;
          const texts = changes.map(({ kind, path, data }) => {
            return { kind, path, data: Buffer.from(data).toString() };
          });
          this.history.add({ index, changes: texts });
        }
        this.#reach(to);
        this.#follower.credit(costBytes);
      },
      onBookmark: ({ position }) => this.#reach(position?.index ?? 0),
      clock: systemClock,
      log: silentLog,
    });
  }

  /** Waits until everything up to an index is recorded. */
  async reaches(index: number): Promise<void> {
    await until(`the history reaches ${index}`, 30_000, () => {
      if (this.#failure !== undefined) throw new Error(this.#failure);
      return this.history.committed >= index ? true : undefined;
    });
  }

  [Symbol.dispose](): void {
    this.#follower.stop();
    for (const channel of this.#channels) channel.close();
  }

  #reach(index: number): void {
    this.#position = { ...this.#position, index: Math.max(this.#position.index, index) };
    this.history.reach(index);
  }
}
