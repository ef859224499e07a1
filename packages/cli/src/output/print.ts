import { escapeJson, visibleLines } from "@meridian/input";

/** Writes to stdout and waits for the flush, so that exiting does not truncate the output. */
export function print(text: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(text, (error) => {
      if (error === null || error === undefined) resolve();
      else reject(error);
    });
  });
}

/** Prints one line of JSON, with terminal control characters escaped. */
export function printJson(value: unknown): Promise<void> {
  return print(`${escapeJson(JSON.stringify(value))}\n`);
}

/** Prints a message on stderr, with terminal control characters escaped. */
export function note(message: string): void {
  process.stderr.write(`meridian: ${visibleLines(message)}\n`);
}
