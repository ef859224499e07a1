/** The request opcodes of ZooKeeper 3.9. */
export const opcode = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  createTtl: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  closeSession: -11,
  /** In a multi response, marks an operation that failed or was rolled back. */
  error: -1,
} as const;

/** Whether a request, which begins with its header, closes the session. */
export function isClose(request: Buffer): boolean {
  return request.byteLength >= 8 && request.readInt32BE(4) === opcode.closeSession;
}

/** Whether a request, which begins with its header, is a heartbeat. */
export function isPing(request: Buffer): boolean {
  return request.byteLength === 8 && request.readInt32BE(4) === opcode.ping;
}

/** Reserved xids for packets outside the normal request sequence. */
export const xid = { event: -1, ping: -2, auth: -4, setWatches: -8 } as const;
