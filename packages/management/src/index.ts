export { withAdminApi } from "./admin-api.ts";
