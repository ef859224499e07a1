/**
 * The first format of a member's files, which an early build of release 0.1.0 wrote. It has no
 * births and no revision of the member file. These functions give its data today's form, with
 * revision 0, and the first opening stores that.
 */
import { crc32 } from "node:zlib";
import { uint53Bytes } from "../uint53.ts";

/** What a member lacks in that format. It counts as admitted, since it has already participated. */
export const firstFormatMember = { admitted: true, revision: 0, sequence: 0 } as const;

/** Where the revision is in today's state record: after the checksum, the format and 7 numbers. */
const stateRevisionAt = 4 + 1 + 7 * uint53Bytes;
/** Size of a slot of the watermark, which ends where today's has the revision. */
const slotBytes = 24;

/** Converts an intact state record of the first format. Returns any other as it is. */
export function upgradedState(value: Buffer): Buffer {
  if (value[4] !== 1 || !isIntact(value)) return value;
  return checked([
    Buffer.of(2),
    value.subarray(5, stateRevisionAt),
    Buffer.alloc(uint53Bytes),
    value.subarray(stateRevisionAt),
  ]);
}

/** Converts the watermark's slot at the start of `data`, if it is an intact one of that format. */
export function upgradedSlot(data: Buffer): Buffer | undefined {
  const slot = data.subarray(0, slotBytes);
  if (slot.length < slotBytes || !isIntact(slot)) return undefined;
  return checked([slot.subarray(4), Buffer.alloc(uint53Bytes)]);
}

/** Parses the table's record of its member, if it has no line with a checksum yet. */
export function uncheckedIdentity(value: Buffer): unknown {
  return value.includes("\n") ? undefined : JSON.parse(value.toString());
}

function isIntact(data: Buffer): boolean {
  return crc32(data.subarray(4)) === data.readUInt32BE(0);
}

/** Joins parts behind their checksum. */
function checked(parts: readonly Buffer[]): Buffer {
  const data = Buffer.concat([Buffer.alloc(4), ...parts]);
  data.writeUInt32BE(crc32(data.subarray(4)), 0);
  return data;
}
