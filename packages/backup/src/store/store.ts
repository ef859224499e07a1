/** Storage for backups: files addressed by `/`-separated names. */
export interface BackupStore {
  /** Human-readable location of the store. */
  readonly location: string;
  /**
   * Writes a whole file, replacing any file of that name. `onAbandoned` is called for each attempt
   * whose outcome is unknown, even if a retry succeeds. Such an attempt may still arrive at any
   * time, and replace what has been written to that name since.
   */
  write(name: string, content: Buffer, onAbandoned?: () => void): Promise<void>;
  /**
   * Reads a file, or returns undefined if it does not exist.
   * @throws {ArchivedError} if it must be retrieved from an archive first.
   */
  read(name: string): Promise<Buffer | undefined>;
  /** Deletes a file, if it exists. `onVersionsKept` is called if that frees no space. */
  delete(name: string, onVersionsKept?: () => void): Promise<void>;
  /** Names of all files, in ascending order. */
  list(): Promise<readonly string[]>;
  /** Names of the top folders, by the page. Only a store that `list` reads in pages has it. */
  folders?(): AsyncIterable<readonly string[]>;
}

/** Whether the name of a location's folder is that of a backup, or of the records of restores. */
export function isOwnFolder(name: string): boolean {
  return name === "restores" || /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d-\d{3}Z/.test(name);
}

/** Retry options for a remote store. */
export interface StoreOptions {
  /** Whether to retry only twice instead of for 30 s, for a caller that retries by itself. */
  readonly isBrief?: boolean | undefined;
  /** Called with the reason for each retry. */
  readonly onRetry?: (reason: string) => void;
  /**
   * How long a request may go without a response. A store that has responded before gets this time
   * anew after the first failure, which may be that of one connection. By default, each attempt
   * gets 30 s.
   */
  readonly silenceMs?: number | undefined;
}
