/** The ways to wait that `waiters.slow.test.ts` leaves out. */
import { testLongQueues, testWriteBesideWaiters } from "./waiter-cases.ts";

testWriteBesideWaiters([
  "etcd's Election service, with observers",
  "etcd's concurrency package",
  "ZooKeeper's lock recipe",
  "the SDK's lock",
  "the SDK's election",
]);
testLongQueues(["plain gRPC"]);
