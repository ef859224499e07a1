import type { DiskPart } from "@meridian/storage";

/** All parts of a disk but the large values, of which a running member has no second copy. */
export const repairableParts: readonly DiskPart[] = [
  "log",
  "state",
  "identity",
  "description",
  "snapshot",
  "member",
  "watermark",
  "births",
  "acquaintances",
];
