/** The seed of the tests that name none of their own. `npm run test:search` draws a fresh one. */
export const seed = Number(process.env["MERIDIAN_TEST_SEED"] ?? 101);
