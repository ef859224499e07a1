/** Tests of etcd that pass on etcd and fail at the door, for one reason. */
export interface Difference {
  readonly reason: string;
  /** Whether the tests pass in some runs. */
  readonly isRace?: boolean;
  /** The names, without the word `Test`, by package. */
  readonly tests: Readonly<Record<string, string>>;
}

/** Tests that assert literal revision numbers. At a door, every entry of the log takes one. */
const literal: readonly Difference[] = [
  {
    reason: "asserts literal revision numbers",
    tests: {
      clientv3: "KVGetRetry KVRange MirrorSync MirrorSync_Authenticated NamespaceWatch",
      common: "Compact Watch",
      integration: "V3RangeRequest V3TxnRangeCompare",
      lease: "LeasingTxnOwnerIf",
      watch: `V3WatchCurrentPutOverlap V3WatchEmptyKey V3WatchFromCurrentRevision
        V3WatchMultipleEventsPutUnsynced V3WatchMultipleEventsTxnSynced
        V3WatchMultipleEventsTxnUnsynced V3WatchMultipleStreamsSynced
        V3WatchMultipleStreamsUnsynced V3WatchProgressWaitsForSync V3WatchWithFilter
        WatchRequestProgress WatchResumeAfterDisconnect WatchWithProgressNotify
        WatchWithProgressNotify2 WatchWithProgressNotifyNoEvent`,
    },
  },
  {
    reason: "asserts literal revision numbers, unless its watch is compacted before it gets events",
    isRace: true,
    tests: { watch: "WatchResumeCompacted" },
  },
];

/** Tests that reach into the server. */
const reaching: readonly Difference[] = [
  {
    reason: "uses the server's Go objects, its database file or its request recorder",
    tests: {
      clientv3: `MaintenanceSnapshotErrorInflight MaintenanceSnapshotFromServerClient
        MaintenanceSnapshotWithVersionErrorInflight`,
      common: "Authority",
      watch: "V3WatchRestoreSnapshotUnsync",
    },
  },
  {
    reason: "reads the server's internal counters of requests or watchers",
    tests: {
      clientv3: "KVPutWithRequireLeader",
      integration: "V3LeaseKeepAliveForwardingCatchError",
      lease: "LeaseWithRequireLeader",
      watch:
        "V3WatchCancellation V3WatchCloseCancelRace WatchCancelOnServer WatchWithRequireLeader",
    },
  },
  {
    reason: "overwrites the server's certificate files, which a hosted door reads only once",
    isRace: true,
    tests: { integration: "TLSReloadCopy TLSReloadCopyIPOnly" },
  },
  {
    reason: "starts the server with a quota, a request size, a checkpoint interval or a JWT key",
    tests: {
      clientv3: "KVLargeRequests KVPutError MaintenanceStatus",
      common: "Alarm AuthAlarm AuthJWTOnly",
      integration: `V3AdditionalGRPCOptions V3LargeRequests V3LeaseCheckpoint
        V3RangeStreamLargeValues V3StorageQuotaAPI`,
    },
  },
  {
    reason: "adds, removes, updates or promotes members; the door refuses these calls",
    tests: {
      clientv3: `BalancerSupportLearner KVForLearner MemberAdd MemberAddForLearner
        MemberAddWithExistingURLs MemberPromote MemberPromoteMemberNotExist MemberRemove
        MemberUpdate MemberUpdateLearner`,
      common: "AuthMemberAdd AuthMemberRemove MemberAdd MemberRemove",
    },
  },
];

/** Tests in which an ordinary client gets another answer than from etcd. */
const answering: readonly Difference[] = [
  {
    reason: "expects a snapshot to name the storage version of its own release",
    tests: { clientv3: "MaintenanceSnapshotWithVersionVersion" },
  },
  {
    reason: "expects 10 MiB of past events in one message, which a default gRPC client refuses",
    tests: { watch: "WatchFragmentDisable WatchFragmentDisableWithGRPCLimit" },
  },
  {
    reason: "expects a new user to take no revision, but every entry of the log takes one",
    tests: { integration: "V3AuthRevision" },
  },
  {
    reason: "expects an idle revision, while the node deletes an empty parent or a door registers",
    isRace: true,
    tests: { integration: "V3LeaseNegativeID" },
  },
  {
    reason: "expects less than the granted TTL, but the hosted clock may not have advanced yet",
    isRace: true,
    tests: { concurrency: "SessionTTLOptions" },
  },
  {
    reason: "expects a read to fail when the leader changes, but the door answers it",
    tests: { connectivity: "DropReadUnderNetworkPartition" },
  },
];

/** All known differences. `docs/reference/etcd-door.md` gives their counts. */
export const differences: readonly Difference[] = [...literal, ...reaching, ...answering];

/** Further differences of a door in another region than the members. */
export const farAway: readonly Difference[] = [
  {
    reason: "moves the lead to a member, but the members that clients see are doors without a vote",
    tests: { clientv3: "MaintenanceMoveLeader" },
  },
];

/** The full names of a difference's tests, such as `lease.TestLeaseGrant`. */
export function namesOf({ tests }: Difference): readonly string[] {
  return Object.entries(tests).flatMap(([program, names]) =>
    names.split(/\s+/).map((name) => `${program}.Test${name}`),
  );
}
