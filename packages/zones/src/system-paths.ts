/** Parent of the system tables, which every server reads. */
export const tablesPath = "/meridian";
/** Path of the zone table, stored as JSON. */
export const zonesPath = "/meridian/zones";
/** Path of the quota table, stored as JSON. */
export const quotasPath = "/meridian/quotas";
/** Path of the access rules, stored as JSON. */
export const accessPath = "/meridian/access";

/** Name of the node below a root that has the store's users and roles. No key maps to it. */
export const accountsName = "%!accounts";
