/** The numbers of `Command.write_values`, of its `operations`, and of their `clear_keys`. */
const rangeFields = [22, 1, 6];
/** The numbers of `Command.multi` and `Command.provisional_multi`. */
const multiFields = [[13], [43]];
const wireType = { varint: 0, delimited: 2 };

/** Whether an encoded command may delete a range of keys. It allocates nothing. */
export function mayDeleteRange(command: Uint8Array): boolean {
  return hasField(command, rangeFields, 0, command.byteLength, 0);
}

/** Whether an encoded command may be a multi. */
export function mayBeMulti(command: Uint8Array): boolean {
  return multiFields.some((fields) => hasField(command, fields, 0, command.byteLength, 0));
}

/** Whether a message may have the innermost of some nested fields. */
function hasField(
  bytes: Uint8Array,
  fields: readonly number[],
  from: number,
  to: number,
  depth: number,
): boolean {
  for (let at = from; at < to;) {
    const tag = varintAt(bytes, at);
    const valueAt = pastVarint(bytes, at);
    at = pastVarint(bytes, valueAt);
    if (tag % 8 === wireType.varint) continue;
    if (tag % 8 !== wireType.delimited) return true;
    const end = at + varintAt(bytes, valueAt);
    const isOnWay = tag >>> 3 === fields[depth];
    if (isOnWay && (depth + 1 === fields.length || hasField(bytes, fields, at, end, depth + 1)))
      return true;
    at = end;
  }
  return false;
}

function varintAt(bytes: Uint8Array, at: number): number {
  const byte = bytes[at] ?? 0;
  return byte < 128 ? byte : byte - 128 + 128 * varintAt(bytes, at + 1);
}

function pastVarint(bytes: Uint8Array, from: number): number {
  let at = from;
  while ((bytes[at] ?? 0) >= 128) at += 1;
  return at + 1;
}
