import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import type { Installation } from "../system.ts";

/** Where the ZooKeeper door's tests keep ZooKeeper 3.9, which is preferred to Debian's. */
const current = join(homedir(), ".cache/meridian-programs/zookeeper-3.9");
const jarDirectory = existsSync(current) ? current : "/usr/share/java";

/** JAR files for servers and clients. The manifest of Debian's lists its own dependencies. */
const jars = (
  jarDirectory === current ? readdirSync(current) : ["zookeeper.jar", "slf4j-simple.jar"]
).map((name) => join(jarDirectory, name));

/** Path of Debian's Java virtual machine. */
export const java = "/usr/bin/java";
/** Path of Debian's Java compiler. */
export const javac = "/usr/bin/javac";
/** Path of the JVM's diagnostic tool. */
export const jcmd = "/usr/bin/jcmd";

/** The command that installs ZooKeeper and the JDK. */
export const zookeeperInstallation: string =
  "apt-get install --no-install-recommends zookeeper openjdk-17-jdk-headless";

/** ZooKeeper's class path. */
export const zookeeperClassPath: string = jars.join(":");

/** Lists the files of ZooKeeper, its client and the JDK that are not installed. */
export function missingOfZookeeper(): readonly string[] {
  return [java, javac, jcmd, ...jars].filter((path) => !existsSync(path));
}

/** Checks whether ZooKeeper and the JDK are installed. */
export function findZookeeper(): Installation {
  const missing = missingOfZookeeper();
  if (missing.length > 0) {
    const reason = `${missing.join(", ")} missing: ${zookeeperInstallation}`;
    return { installed: false, reason };
  }
  return { installed: true, version: versionOf(readdirSync(jarDirectory)), notes: [javaVersion()] };
}

/** Extracts the version from a library name such as `zookeeper-3.8.0.jar`. */
export function versionOf(names: readonly string[]): string {
  const versions = names.flatMap((name) => /^zookeeper-(\d[\w.]*)\.jar$/.exec(name)?.[1] ?? []);
  return versions[0] ?? "unknown";
}

function javaVersion(): string {
  const output = execFileSync(java, ["--version"], { encoding: "utf8" });
  return output.split("\n")[0]?.trim() ?? "";
}
