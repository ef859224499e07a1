import { type BackendNote, SupersededError } from "@meridian/backends";

const format = 1;

/** Encodes a note as JSON, so that the backend's operators can read it. */
export function encodeNote(
  note: BackendNote & { readonly session?: string; readonly history?: object },
): Buffer {
  return Buffer.from(JSON.stringify({ format, ...note }));
}

/**
 * Decodes a stored note.
 * @throws {Error} if it is malformed or from a later release.
 */
export function decodeNote(data: Uint8Array, place: string): BackendNote {
  const fault =
    `${place} in the backend is not a Meridian checkpoint: ` +
    "delete it if no application needs it";
  let read: Partial<BackendNote> & { readonly format?: unknown };
  try {
    read = JSON.parse(Buffer.from(data).toString()) as typeof read;
  } catch (cause) {
    throw new Error(fault, { cause });
  }
  const { cluster, incarnation, term, index, revision } = read;
  if (typeof cluster !== "string") throw new Error(fault);
  if (read.format !== format) {
    throw new Error(`${place} in the backend has format ${String(read.format)}: upgrade this node`);
  }
  const numbers = [incarnation, term, index, revision ?? 0];
  if (numbers.some((number) => !Number.isSafeInteger(number))) throw new Error(fault);
  return read as BackendNote;
}

/** Returns an error handler that names the note's key, which requires separate permissions. */
export function naming(place: string): (cause: unknown) => never {
  return (cause) => {
    const { message } = cause as Error;
    if (!/permission denied/i.test(message)) throw cause;
    const remedy = `allow reading and writing ${place}, where Meridian keeps its checkpoint`;
    throw new Error(`${message}: ${remedy}`, { cause });
  };
}

/** Builds the error for a write that fails because another process has changed the note. */
export function superseded(): SupersededError {
  return new SupersededError(
    "another process is writing to the backend for this region, or the backend was restored",
  );
}
