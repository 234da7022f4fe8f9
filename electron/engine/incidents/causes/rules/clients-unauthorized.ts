/** Clients were refused repeatedly because of their identity: their user, its permissions, or their certificate. */
import type { CauseRule } from '../cause.ts';
import { textIfCallsCounted } from '../facts.ts';
import { signOfRefusals, findRefusedClients } from '../refusals.ts';

export const clientsUnauthorizedRule: CauseRule = {
  explainsNothing: true,
  find: findRefusedClients,
  sign: (facts, name) => signOfRefusals(facts, name, "a client's credentials"),
  against: (facts) =>
    textIfCallsCounted(facts, "No node counted repeated refusals of a client's password, permissions or certificate."),
};
