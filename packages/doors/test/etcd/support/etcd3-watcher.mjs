// Watches one key with the package etcd3 at each given address, and prints its values.
import { Etcd3 } from "etcd3";

for (const hosts of process.argv.slice(2)) {
  const watcher = await new Etcd3({ hosts }).watch().key("/quiet").create();
  watcher.on("put", ({ value }) => console.log(`${hosts} ${value.toString()}`));
  watcher.on("error", (error) => {
    throw error;
  });
}
console.log("watching");
