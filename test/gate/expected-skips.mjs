/**
 * The reasons for which a test may skip under `CI=true`: what no installation can give a machine or
 * a checkout. A missing program is not among them.
 */
export const expectedSkips = [
  // A measurement, which runs only on request.
  /^MERIDIAN_ZNODES says/,
  // The record of the counts can be checked only by the build of Node that wrote it.
  /^the record is of another build of Node$/,
  // Rights that a container may withhold.
  /^needs the permission to mount a tmpfs$/,
  /^needs unshare and user namespaces$/,
  /^(network namespaces|namespaces and other users) are not permitted here$/,
  /^other users may not read this checkout$/,
  // A shallow clone. The fixtures of `test/compatibility` need no history.
  /^needs commit \w+ in the repository's history$/,
];
