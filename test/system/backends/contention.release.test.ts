/** Clients contend in front of ZooKeeper and of Consul while every component fails. */
import { testContention } from "./contention.ts";
import { consul, zookeeper } from "./real-systems.ts";

testContention([zookeeper, consul]);
