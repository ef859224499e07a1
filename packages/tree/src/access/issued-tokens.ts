/**
 * Path of the bearer tokens that the platform has issued. Only servers write it, and the tree does
 * not interpret it.
 */
export const tokensPath = "/meridian/tokens";
