import type { Target } from "./target.ts";

/** Loads each target. */
export const targets = {
  jute: async () => (await import("./targets/jute.ts")).jute(),
  json: async () => (await import("./targets/json.ts")).json(),
  grpc: async () => (await import("./targets/grpc.ts")).grpc(),
  backup: async () => (await import("./targets/backup.ts")).backup(),
  bbolt: async () => (await import("./targets/bbolt.ts")).bbolt(),
} satisfies Record<string, () => Promise<Target>>;

export type TargetName = keyof typeof targets;
