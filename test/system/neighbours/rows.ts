/** The table of offences and places, divided into the row of the full tier and the rest. */
import type { Resource } from "@meridian/transport";

import type { Offence } from "./offence.ts";
import { offences } from "./offences.ts";

/** An offence at one node. */
export interface Row {
  readonly name: string;
  readonly place: NonNullable<Offence["only"]>;
  readonly offence: Offence;
}

const rows: readonly Row[] = Object.entries(offences).flatMap(([name, offence]) => {
  const places = offence.only ? [offence.only] : (["leader", "forwarder"] as const);
  return places.map((place) => ({ name, place, offence }));
});

/** A short row for each resource, so that the table lacks none. */
const rowOf: Readonly<Record<Resource, Row>> = {
  connections: find("leaks connections to a ZooKeeper door", "leader"),
  sessions: find("adds ZooKeeper identities", "leader"),
  streams: find("leaks etcd streams", "forwarder"),
  watches: find("leaks ZooKeeper watches", "forwarder"),
  waits: find("queues for an etcd lock without end", "leader"),
  uploads: find("half sends calls to the native port", "leader"),
  requests: find("floods the native port with writes", "forwarder"),
  writes: find("floods the log with large writes", "leader"),
  logins: find("guesses passwords", "leader"),
  answers: find("lists the watches of a large store", "leader"),
  output: find("reads no etcd events", "leader"),
  data: find("fills the tree with access control lists", "leader"),
  time: find("scrapes etcd's pages without pause", "leader"),
};

/** The row of the full tier. */
export const wiringRow: Row = rowOf.watches;

/** All rows but `wiringRow`. */
export const otherRows: readonly Row[] = rows.filter((row) => row !== wiringRow);

function find(name: string, place: Row["place"]): Row {
  const found = rows.find((row) => row.name === name && row.place === place);
  if (found === undefined) throw new Error(`no tenant ${name} at the ${place}`);
  return found;
}
