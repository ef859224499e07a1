import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** The programs that a comparison starts, by path in this package. The bundler packs them. */
export const programs = {
  meridianLoader: "dist/meridian/loader.js",
  etcdLoader: "dist/peers/etcd-loader.js",
  zookeeperLoader: "src/peers/zookeeper-load.java",
  zookeeperWatchers: "dist/peers/zookeeper-watchers.js",
  sessionHolder: "dist/trials/session-holder.js",
  floorServer: "dist/floor/server.js",
  floorLoader: "dist/floor/loader.js",
  regionsLoader: "dist/regions/loader.js",
  wanModule: "src/wan/go.mod",
  wanMain: "src/wan/main.go",
  wanLink: "src/wan/link.go",
  wanSite: "src/wan/site.go",
} as const;

/** Returns a program's path: in this package, or beside the bundle of a packed command. */
export function programPath(name: keyof typeof programs): string {
  const own = new URL(`../${programs[name]}`, import.meta.url);
  const packed = new URL(`../../cli/dist/bundle/bench/${programs[name]}`, import.meta.url);
  return fileURLToPath(!existsSync(own) && existsSync(packed) ? packed : own);
}
