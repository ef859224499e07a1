/** Clients contend in front of etcd while every component fails. */
import { testContention } from "./contention.ts";
import { etcd } from "./real-systems.ts";

testContention([etcd]);
