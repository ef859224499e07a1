import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { caps, type Offence, type Offences, type Scene } from "./offence.ts";

/** Opens connections that stay silent, or send a greeting first. */
async function leakConnections({ address, refused }: Scene, greeting: string): Promise<void> {
  const [host, port] = address.split(":");
  for (let count = 1; count <= 10 * caps.descriptors; count += 1) {
    const socket = connect(Number(port), host).on("error", () => undefined);
    socket.resume().once("close", () => refused("the connection was closed"));
    socket.write(greeting, "latin1");
    if (count % 100 === 0) await sleep(20);
  }
}

const http2Greeting = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

function leaking(protocol: Offence["protocol"], greeting: string): Offence {
  return {
    protocol,
    resources: ["connections", "sessions"],
    refusal: /closed/,
    only: "leader",
    misbehave: (scene) => leakConnections(scene, greeting),
  };
}

/** Offences against what all ports share: descriptors, the log and the tree. */
export const commonOffences: Offences = {
  "leaks connections to an etcd door": leaking("etcd", http2Greeting),
  "leaks connections to a ZooKeeper door": leaking("zookeeper", ""),
  "leaks connections to the native port": leaking("native", http2Greeting),
};
