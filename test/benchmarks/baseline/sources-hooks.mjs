/** Module hooks that resolve Meridian's packages in another checkout. */

let parentURL = "";

/** @param {string} checkout the URL of its directory */
export function initialize(checkout) {
  parentURL = `${checkout}package.json`;
}

export function resolve(specifier, context, nextResolve) {
  const isOwn = specifier.startsWith("@meridian/");
  return nextResolve(specifier, isOwn ? { ...context, parentURL } : context);
}
