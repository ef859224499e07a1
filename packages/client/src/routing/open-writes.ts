import { MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { DraftRequest } from "../operations/request.ts";
import type { RouterContext } from "./router-context.ts";

/** The servers' default deadline, after which they give up a write that its caller has left. */
const doubtMs = 30_000;
const refusals = new Set(["NO_NODE", "NODE_EXISTS", "BAD_VERSION", "NOT_EMPTY"]);

/**
 * A client's writes without a known outcome, in zones with local strict reads. A strict read
 * follows its session's earlier writes, and only the owner can keep that order.
 */
export class OpenWrites {
  readonly #context: RouterContext;
  readonly #zones = new Map<string, { count: number; doubtUntilMs: number }>();

  constructor(context: RouterContext) {
    this.#context = context;
  }

  /** Follows a write to its end. */
  add(path: string, { multi }: DraftRequest, outcome: Promise<unknown>): void {
    const { zones } = this.#context.directory();
    if (!zones.hasLocalReads) return;
    const parts = (multi?.operations ?? []).map((it) => it.create ?? it.set ?? it.delete);
    const paths = [path, ...parts.flatMap((part) => part?.path ?? [])];
    for (const { prefix, isReadLocally } of new Set(paths.map((it) => zones.policyOf(it)))) {
      if (isReadLocally !== true) continue;
      const zone = this.#zones.get(prefix) ?? { count: 0, doubtUntilMs: -Infinity };
      this.#zones.set(prefix, zone);
      zone.count += 1;
      const end = (): void => void (zone.count -= 1);
      outcome.then(end, (error: unknown) => {
        end();
        if (error instanceof MeridianError && refusals.has(error.code)) return;
        zone.doubtUntilMs = this.#context.runtime.nowMs() + doubtMs;
      });
    }
  }

  /** Whether a write to a zone may be under way. */
  has({ prefix }: ZonePolicy): boolean {
    const { count = 0, doubtUntilMs = -Infinity } = this.#zones.get(prefix) ?? {};
    return count > 0 || this.#context.runtime.nowMs() < doubtUntilMs;
  }
}
