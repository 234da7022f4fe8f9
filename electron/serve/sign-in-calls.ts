/**
 * What a web server asks of its engine about people's sessions, in the same process or over the engine's socket. These
 * calls are not in the contract, because no browser may make them.
 */
import { os, type RouterClient, type } from '@orpc/server';
import { failureMiddleware } from '../engine/state/failures/failed-calls.ts';
import type { ConsoleAddress, People } from '../engine/state/people/people.ts';
import type { SessionProof, SsoIdentity } from '../engine/state/people/sessions.ts';

/** The browser's IP address, for the audit log. */
interface From {
  readonly address: string;
}

export function createSignInRouter(people: People) {
  const call = os.use(failureMiddleware);
  return {
    setAddress: call.input(type<ConsoleAddress>()).handler(({ input }) => people.setAddress(input)),
    withLink: call
      .input(type<From & { token: string }>())
      .handler(({ input }) => people.sessions.signInWithLink(input.token, input.address)),
    withSso: call
      .input(type<From & { identity: SsoIdentity }>())
      .handler(({ input }) => people.sessions.signInWithSso(input.identity, input.address)),
    auditOwner: call.input(type<From>()).handler(({ input }) => people.sessions.auditOwnerSignIn(input.address)),
    personOf: call.input(type<SessionProof>()).handler(({ input }) => people.sessions.personOf(input)),
    hold: call.input(type<SessionProof>()).handler(({ input, signal }) => people.sessions.hold(input, signal)),
    signOut: call.input(type<SessionProof>()).handler(({ input }) => people.sessions.signOut(input)),
  };
}

export type SignInClient = RouterClient<ReturnType<typeof createSignInRouter>>;
