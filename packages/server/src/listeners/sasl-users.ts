import { unwatchFile, watchFile } from "node:fs";

import { InputError } from "@meridian/input";
import { readTextFile } from "@meridian/security";

import type { Log } from "../observability/log.ts";

const pollMs = 2_000;

/** The SASL users of a ZooKeeper door, from a file that is reloaded when it changes. */
export class SaslUsers {
  readonly #file: string;
  readonly #reload: () => void;
  #passwords: ReadonlyMap<string, string>;

  /** Errors call the file `label`. @throws {InputError} if the file cannot be used. */
  constructor(file: string, log: Pick<Log, "warn">, label: string) {
    this.#file = file;
    this.#passwords = readPasswords(file, label);
    this.#reload = () => {
      try {
        this.#passwords = readPasswords(file, label);
      } catch (error) {
        log.warn(
          { error: (error as Error).message },
          "failed to reload the SASL users; keeping the previous ones",
        );
      }
    };
    watchFile(file, { interval: pollMs, persistent: false }, this.#reload);
  }

  /** The password of a user, or undefined if there is no such user. */
  passwordOf(user: string): string | undefined {
    return this.#passwords.get(user);
  }

  close(): void {
    unwatchFile(this.#file, this.#reload);
  }
}

/** Reads `USER:PASSWORD` lines. Errors never quote a line, because it may contain a password. */
function readPasswords(file: string, label: string): ReadonlyMap<string, string> {
  const refusal = (why: string): InputError =>
    new InputError(`cannot read ${label} in ${file}: ${why}`);
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    throw refusal((error as Error).message);
  }
  const passwords = new Map<string, string>();
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === "" || line.startsWith("#")) continue;
    if (/Krb5LoginModule/.test(line)) throw refusal("Kerberos is not supported, only DIGEST-MD5");
    const [, user = "", password = ""] = /^([^\s:]+):(.+)$/.exec(line) ?? [];
    if (user === "") throw refusal(`line ${index + 1} is not USER:PASSWORD`);
    if (passwords.has(user)) throw refusal(`line ${index + 1} repeats a user`);
    passwords.set(user, password);
  }
  return passwords;
}
