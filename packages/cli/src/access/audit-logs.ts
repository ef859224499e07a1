import { AuditReader } from "@meridian/admin";
import type { Channel } from "@meridian/transport";

import { failureOf } from "../failure/report.ts";
import { note } from "../output/print.ts";

interface Answers<T> {
  readonly answers: ReadonlyMap<string, T>;
  readonly unreachable: readonly string[];
}

interface Log {
  readonly address: string;
  readonly channel: Channel;
  readonly reader: AuditReader;
}

/** The audit logs of a platform's nodes. What they may lack is noted on stderr. */
export class AuditLogs implements Disposable {
  readonly #open: (address: string) => Channel;
  readonly #logs = new Map<string, Log>();
  #unreachable: readonly string[] = [];

  constructor(open: (address: string) => Channel) {
    this.#open = open;
  }

  /** Adds the nodes that are new, or have a new address. Returns their names. */
  include(
    nodes: readonly { readonly node: string; readonly address: string }[],
  ): readonly string[] {
    const added = nodes.filter(({ node, address }) => this.#logs.get(node)?.address !== address);
    for (const { node, address } of added) {
      this.#logs.get(node)?.channel.close();
      const channel = this.#open(address);
      const reader = new AuditReader(channel, () => {
        note(`records of ${node} may be missing: its log is read again from its oldest record`);
      });
      this.#logs.set(node, { address, channel, reader });
    }
    return added.map(({ node }) => node);
  }

  /**
   * Queries all nodes in parallel. An authentication or permission error is rethrown, since every
   * node would return it.
   */
  async askAll<T>(ask: (reader: AuditReader) => Promise<T>): Promise<Answers<T>> {
    const asked = new Map([...this.#logs].map(([node, { reader }]) => [node, ask(reader)]));
    await Promise.allSettled(asked.values());
    const answers = new Map<string, T>();
    const unreachable: string[] = [];
    for (const node of [...asked.keys()].sort()) {
      const wasSilent = this.#unreachable.includes(node);
      try {
        // oxlint-disable-next-line no-await-in-loop -- all have ended
        answers.set(node, (await asked.get(node)) as T);
        if (wasSilent) note(`reading the audit log of ${node} again`);
      } catch (error) {
        const { code, message } = failureOf(error);
        if (code === "PERMISSION_DENIED" || code === "UNAUTHENTICATED") throw error;
        unreachable.push(node);
        if (!wasSilent) note(`cannot read the audit log of ${node}: ${message}`);
      }
    }
    this.#unreachable = unreachable;
    return { answers, unreachable };
  }

  [Symbol.dispose](): void {
    for (const { channel } of this.#logs.values()) channel.close();
  }
}
