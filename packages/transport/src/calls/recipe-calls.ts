import { RecipesService } from "@meridian/wire";
import type { RecipeHandlers } from "../service.ts";
import { unaryCall, type UnaryCall } from "./unary-call.ts";

/** The methods of the Recipes service. */
export function recipeCalls(handlers: RecipeHandlers): readonly UnaryCall[] {
  const methods = RecipesService;
  return [
    unaryCall(methods.openSession, handlers.openSession),
    unaryCall(methods.keepAlive, handlers.keepAlive),
    unaryCall(methods.closeSession, handlers.closeSession),
    unaryCall(methods.lock, handlers.lock),
    unaryCall(methods.unlock, handlers.unlock),
    unaryCall(methods.campaign, handlers.campaign),
    unaryCall(methods.resign, handlers.resign),
    unaryCall(methods.leader, handlers.leader),
    unaryCall(methods.add, handlers.add),
    unaryCall(methods.getCounter, handlers.getCounter),
  ];
}
