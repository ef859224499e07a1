/** The ways to break the law. The README explains each. */
export type Kind =
  | ("lost" | "revived" | "value" | "version" | "revision" | "acl" | "lifetime")
  | ("counter" | "sequence" | "token" | "lock" | "watch" | "error" | "bystander")
  | ("setting" | "refusal" | "stuck" | "residency" | "backup" | "halt");

/** An observation that one tree without homes cannot explain. */
export interface Finding {
  readonly kind: Kind;
  readonly atMs: number;
  readonly text: string;
}
