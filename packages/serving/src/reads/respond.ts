import type { Encodable, IResponse } from "@meridian/wire";

/** Further parts of an answer. Each is made when it is taken. */
export type LaterParts = Iterator<Encodable<IResponse>, undefined>;

/** Receives the answer of a read, under its id. A long list of children has a `rest`. */
export type Respond = (response: Encodable<IResponse>, rest?: LaterParts) => void;
