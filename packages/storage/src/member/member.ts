import type { ConfigurationCodec, NodeId } from "@meridian/consensus";
import { readChecked, writeChecked } from "./checked-lines.ts";
import { firstFormatMember } from "../earlier/first-format.ts";
import type { Files } from "../medium.ts";
import type { StorageOptions } from "../options.ts";
import type { Identity, MemberRecord } from "../storage.ts";
import { asUnrepairable, laterFormat, StorageError } from "../storage-error.ts";

/**
 * A member's identity, term and vote. From the moment the member is created, they are stored
 * outside the table, in a file and a copy of it. The member refuses to start if both files are
 * missing, or if the table is missing while a file remains. Otherwise a wiped disk would let it
 * vote twice in one term.
 */
export interface Member extends MemberRecord {
  readonly identity: Identity;
  readonly witness: boolean;
  /** The highest term that the member has persisted. */
  readonly term: number;
  /** Candidate that received the member's vote in `term`. */
  readonly vote: NodeId | undefined;
  /**
   * Revision of the file, or 0 if an older release wrote it. The table and the watermark record the
   * revision that was current at their last write, so a stale file that reappears is detected.
   */
  readonly revision: number;
  /**
   * Sequence number of the table when the file was written. A table with a lower sequence is older.
   */
  readonly sequence: number;
  /**
   * The incarnation that the table may still record, since `refound` writes the member file first.
   */
  readonly refoundedFrom: number | undefined;
  /** Whether the member's data is being moved aside. Afterwards a new member may be created. */
  readonly retired: boolean;
}

/** Name of the member file. */
export const memberFile = "member.json";
/** Name of the member file's copy, which protects against a single bad sector. */
export const memberCopyFile = "member-copy.json";

/** A member, and the condition of its two files. */
export interface FoundMember {
  readonly member: Member;
  /** Whether one file is unusable, or older than the other, as may happen after a crash. */
  readonly differ: boolean;
  /** Whether one file is damaged or missing. */
  readonly restored: boolean;
}

/**
 * Reads the member from the newer of its two files, or returns undefined if neither exists. The
 * term and vote are always written to both files. A member of the first format has no copy and no
 * birth, so `birth` generates one. If both files are damaged, the member cannot be repaired.
 * @throws {StorageError} CORRUPT, IO.
 */
export async function readMember(
  files: Files,
  codec: ConfigurationCodec,
  birth: () => string,
): Promise<FoundMember | undefined> {
  const members: Member[] = [];
  let damage: StorageError | undefined;
  for (const name of [memberFile, memberCopyFile]) {
    try {
      const stored = (await readChecked(files, name)) as StoredMember | undefined;
      if (stored !== undefined) members.push(parseMember(stored, codec, birth));
    } catch (error) {
      if (!(error instanceof StorageError && error.code === "CORRUPT")) throw error;
      damage ??= asUnrepairable(error);
    }
  }
  const [one, other] = members.toSorted((a, b) => b.revision - a.revision);
  if (one === undefined && damage !== undefined) throw damage;
  if (one === undefined) return undefined;
  const restored = other === undefined && one.revision > 0;
  return { member: one, differ: one.revision !== other?.revision, restored };
}

/** Creates a new member with no term or vote. */
export function firstMember(identity: Identity, witness: boolean, birth: string): Member {
  return {
    identity,
    witness,
    term: 0,
    vote: undefined,
    birth,
    admitted: false,
    recovering: false,
    forced: undefined,
    revision: 1,
    sequence: 0,
    refoundedFrom: undefined,
    retired: false,
  };
}

/** Writes both files, and resolves once they are durable. */
export async function writeMember(
  files: Files,
  codec: ConfigurationCodec,
  member: Member,
): Promise<void> {
  const forced = member.forced && {
    index: member.forced.index,
    configuration: Buffer.from(codec.encode(member.forced.configuration)).toString("base64"),
  };
  const stored: StoredMember = { ...member, forced, format: 2 };
  await Promise.all([
    writeChecked(files, memberFile, stored),
    writeChecked(files, memberCopyFile, stored),
  ]);
}

/** Describes how two identities differ; undefined if they are the same. */
export function identityDifference(stored: Identity, asked: Identity): string | undefined {
  for (const field of ["cluster", "node", "incarnation"] as const) {
    if (stored[field] === asked[field]) continue;
    return `it belongs to ${field} ${String(stored[field])}, not to ${String(asked[field])}`;
  }
  return undefined;
}

/**
 * Checks that the options match this member's identity.
 * @throws {StorageError} WRONG_IDENTITY.
 */
export function checkIdentity(
  member: Member,
  { identity, witness }: Pick<StorageOptions, "identity" | "witness">,
): void {
  const difference = identityDifference(member.identity, identity);
  if (difference !== undefined) throw new StorageError("WRONG_IDENTITY", difference);
  if (member.witness === (witness === true)) return;
  const kind = member.witness ? "a witness" : "a full member";
  throw new StorageError("WRONG_IDENTITY", `it was created as ${kind}`);
}

type StoredMember = Omit<Member, "forced"> & {
  readonly format: number;
  readonly forced: { readonly index: number; readonly configuration: string } | undefined;
};

function parseMember(stored: StoredMember, codec: ConfigurationCodec, birth: () => string): Member {
  const { identity, witness, term, vote } = stored;
  switch (stored.format) {
    case 1:
      return { ...firstMember(identity, witness, birth()), term, vote, ...firstFormatMember };
    case 2: {
      const forced = stored.forced && {
        index: stored.forced.index,
        configuration: codec.decode(Buffer.from(stored.forced.configuration, "base64")),
      };
      return { ...stored, vote, forced, refoundedFrom: stored.refoundedFrom };
    }
    default:
      if (stored.format > 2) throw laterFormat(memberFile, stored.format);
      throw new StorageError("CORRUPT", `${memberFile} has no format version`, {
        repairable: false,
      });
  }
}
