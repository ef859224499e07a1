export { serveDomain } from "./dns/domain.ts";
