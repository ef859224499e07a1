import type { ConfigurationCodec } from "@meridian/consensus";
import type { Cipher } from "./sealing/cipher.ts";
import type { Identity } from "./storage.ts";

/** Options for opening a member's storage on any medium. */
export interface StorageOptions {
  readonly identity: Identity;
  readonly codec: ConfigurationCodec;
  /**
   * Whether to create a new member if none exists. If false, an empty location fails with MISSING,
   * because a member that lost its disk must not rejoin as if it had never voted. Defaults to
   * false.
   */
  readonly create?: boolean;
  /** Generates a new member's birth, its unique identifier. Random by default. */
  readonly birth?: () => string;
  /**
   * Whether the member stores the log but has no state machine. Compaction then needs no snapshot,
   * and a snapshot mark needs no records. Defaults to false.
   */
  readonly witness?: boolean;
  /** Maximum size of the in-memory cache of recent entries, in bytes. Defaults to 4 MiB. */
  readonly cacheBytesMax?: number;
  /** Entries of at least this size are stored in separate files. Defaults to 64 KiB. */
  readonly largeBytesMin?: number;
  /** Disk space for `pages`, which may be lost. Defaults to 512 MiB; 0 disables pages. */
  readonly pageBytesMax?: number;
  /**
   * Encrypts the log, snapshots and pages. Data that was written unencrypted is still readable.
   * Data that was ever encrypted cannot be opened without its key.
   */
  readonly cipher?: Cipher | undefined;
  /** Called repeatedly with progress while the log is verified on opening. */
  readonly onProgress?: (progress: OpenProgress) => void;
  /** Called for events that should be logged. */
  readonly onNotice?: (notice: StorageNotice) => void;
}

/** Default disk space for `pages`, in bytes. */
export const pageBytesDefault: number = 512 * 1024 * 1024;

/** Progress of the log verification. */
interface OpenProgress {
  readonly checkedIndex: number;
  readonly lastIndex: number;
}

/** A non-fatal event that occurred while opening or writing. */
export type StorageNotice =
  /** The remains of an unfinished or unadopted snapshot were deleted. */
  | { readonly kind: "snapshot-leftover"; readonly file: string }
  /** A deletion of entries that a crash had interrupted was completed. */
  | { readonly kind: "log-leftover"; readonly beforeIndex: number }
  /**
   * The bytes at offset `at` in the engine's journal are not intact records, and the engine drops
   * them. `torn` means that no intact record follows, as after a crash during a write that was
   * never acknowledged. The log and watermark checks determine whether an acknowledged write is
   * missing.
   */
  | {
      readonly kind: "journal-dropped";
      readonly file: string;
      readonly at: number;
      readonly bytes: number;
      readonly torn: boolean;
    }
  /** One of the two member files was damaged or missing, and has been rewritten. */
  | { readonly kind: "member-restored" }
  /** One copy of the births of other members was damaged, and was restored from the other. */
  | { readonly kind: "acquaintances-restored" }
  /** The disk is nearly full. The reserved space was freed, and writes are refused. */
  | { readonly kind: "reserve-freed" }
  /** This member no longer has data that is encrypted with one of the older keys. */
  | { readonly kind: "key-idle"; readonly key: string }
  /** Optional pages were lost, because the disk is full, slow or damaged. */
  | { readonly kind: "pages-lost"; readonly reason: string };
