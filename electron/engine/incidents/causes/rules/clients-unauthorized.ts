/** Clients were refused again and again for who they are: their user, its permissions, or their certificate. */
import type { Cause } from '../cause.ts';
import { ifCounted } from '../facts.ts';
import { signOfRefusals, turnedAway } from '../refusals.ts';

export const clientsUnauthorized: Cause = {
  explainsNothing: true,
  find: turnedAway,
  sign: (facts, name) => signOfRefusals(facts, name, "a client's credentials"),
  against: (facts) => ifCounted(facts, 'No client was repeatedly refused because of its user or certificate.'),
};
