import { StoreGuard, type StoreRecord } from "@meridian/tree";
import { expect, test } from "vitest";
import { ClientIdentities } from "../../src/zookeeper/client-identities.ts";

const auth = [{ permissions: 31, scheme: "auth", id: "" }];
const entryOf = (id: string, scheme = "x509") => ({ permissions: 31, scheme, id });

function clientOf(subject: string, name: string | undefined, identities: string[] = []) {
  const owner = { subject, zookeeperName: () => name, commonName: "", names: [], identities };
  return new ClientIdentities("::ffff:10.0.0.7", owner);
}

test("the subject of a certificate counts in ZooKeeper's lists", () => {
  const client = clientOf("CN=ann", "CN=ann", ["meridian://shop/any/admin/ann"]);
  expect(client.proved).toEqual(["ip:10.0.0.7", "x509:CN=ann", "meridian://shop/any/admin/ann"]);
  expect(client.listOf(auth)?.entries).toEqual([entryOf("CN=ann")]);
  expect(clientOf("CN=ann", undefined).proved).toEqual(["ip:10.0.0.7", "x509:CN=ann"]);
});

test("a subject counts in ZooKeeper's spelling and in OpenSSL's, and is shown in the first", () => {
  const [subject, name] = ["serialNumber=42", "2.5.4.5=#13023432"];
  const client = clientOf(subject, name);
  expect(client.proved).toEqual(["ip:10.0.0.7", `x509:${name}`, `x509:${subject}`]);
  expect(client.listOf(auth)?.entries).toEqual([entryOf(name), entryOf(subject)]);
  expect(client.names().slice(1)).toEqual([{ scheme: "x509", id: name }]);
});

test("`addauth x509` succeeds with a certificate, and proves nothing more", () => {
  const client = clientOf("CN=ann", "CN=ann");
  expect(client.add("x509", Buffer.from("CN=bob"))).toBe(true);
  expect(client.proved).toEqual(["ip:10.0.0.7", "x509:CN=ann"]);
  expect(clientOf("", undefined).add("x509", Buffer.from("CN=bob"))).toBe(false);
  expect(new ClientIdentities("10.0.0.7").add("x509", Buffer.from("CN=bob"))).toBe(false);
});

test("a list takes the addresses and networks of IPv4 and IPv6", () => {
  const isTaken = (id: string): boolean =>
    new ClientIdentities("::1").listOf([entryOf(id, "ip")]) !== undefined;
  const valid = ["10.0.0.1", "10.0.0.0/32", "0:0:0:0:0:0:0:1", "::/0", "fd00::/64", "::1/128"];
  expect(valid.filter(isTaken)).toEqual(valid);
  expect(["10.0.0.0/33", "10.1", "::/129", "::/", "::/1/1", "host"].filter(isTaken)).toEqual([]);
});

test("at a configured door, a private store admits only the certificates that it allows", () => {
  const root = "/stores/b";
  const store = { id: "b", name: "b", protocol: "zookeeper", root, port: 1, state: "serving" };
  const guard = new StoreGuard([{ ...store, allow: ["team-b"] } as StoreRecord], undefined);
  const mayRead = (subject: string, isConfigured: boolean): boolean => {
    const names = { subject, zookeeperName: () => subject, commonName: "", names: [] };
    const owner = subject === "" ? undefined : { ...names, identities: [] };
    const { proved } = new ClientIdentities("10.0.0.1", owner, { isConfigured });
    return guard.refuse(proved, "read", root) === undefined;
  };
  const subjects = ["CN=team-b", "CN=team-a", ""];
  expect(subjects.map((it) => mayRead(it, true))).toEqual([true, false, false]);
  // The port of a store's own door has checked the client.
  expect(mayRead("CN=team-a", false)).toBe(true);
});
