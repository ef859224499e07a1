/** The heap of a response or a report that is queued, apart from values, which are shared. */
export const itemBytes = 256;
/** Maximum reports queued for a client that is not reading; beyond this, the watches are ended. */
export const reportsMax = 1_000;
/** Further reads are delayed while the client has this many unread bytes. */
export const pacedBytesMin: number = 1024 * 1024;
/** A stream with more queued output than this yields to the responses of other streams. */
export const loadedBytesMin: number = 64 * 1024;
/** Number of batches of missed events sent to a resuming watch per turn. */
export const catchUpsMax = 4;
/**
 * Interval between keep-alives to a client whose input is delayed. Clients probe after a longer
 * silence.
 */
export const noticeMs = 500;
/** Silence after which a client may have left for another region. */
export const silenceMs = 1_000;
