/**
 * Returns a listener that splits a stream into messages. Each has a prefix that ends with its
 * length in four bytes. The parts of a large message are joined once.
 */
export function messageReader(
  prefixBytes: number,
  onMessage: (message: Buffer) => void,
): (piece: Buffer) => void {
  const pieces: Buffer[] = [];
  let missingBytes = 0;
  return (piece) => {
    missingBytes -= piece.length;
    if (missingBytes > 0) return void pieces.push(piece);
    let bytes = pieces.length === 0 ? piece : Buffer.concat([...pieces.splice(0), piece]);
    while (bytes.length >= prefixBytes) {
      const end = prefixBytes + bytes.readUInt32BE(prefixBytes - 4);
      missingBytes = end - bytes.length;
      if (missingBytes > 0) break;
      onMessage(bytes.subarray(prefixBytes, end));
      bytes = bytes.subarray(end);
    }
    if (bytes.length > 0) pieces.push(bytes);
  };
}
