/** The stages of a connection without a certificate. Without a valid token, it may only find the nodes and log in. */
import type { Socket } from 'node:net';
import { authErrors } from '../../kv/errors.ts';
import type { ClientConnection } from './accounting/client-connection.ts';
import type { ClientApiBackend } from './backend/backend.ts';
import type { IdentifiedCall } from './identity/identified-call.ts';
import { OPEN_METHODS } from './identity/permission-checks.ts';
import { Throttle } from './limits/throttle.ts';
import type { CallStages } from './transport/grpc/call-stages.ts';

/** A watch stream may begin too. As in etcd, it refuses each watcher, because jetcd gives up for good after an error status. */
const METHODS_BEFORE_LOGIN = new Set([...OPEN_METHODS, '/etcdserverpb.Auth/Authenticate', '/etcdserverpb.Watch/Watch']);
/** A connection may make this many calls without a pause between them, even if its address floods the node. */
const UNTHROTTLED_CALLS = 8;
const PAUSE_MS = 1000;

type Stages = CallStages<IdentifiedCall>;

interface AnonymousConnection {
  readonly socket: Socket;
  readonly connection: ClientConnection;
  /** Called at the connection's first valid token. */
  readonly onLogin: () => void;
}

export function createAnonymousStages(backend: Pick<ClientApiBackend, 'machine'>) {
  const isAuthOff = () => !backend.machine.admin.auth.isEnabled;
  // Enough for a thousand clients behind one address that start together.
  const throttle = new Throttle({ intervalMs: 5, burst: 5000, nowMs: () => performance.now() });
  return (stages: Stages, { socket, connection, onLogin }: AnonymousConnection): Stages => {
    const { address } = connection.current.account.client;
    let hasLoggedIn = false;
    let callsInARow = 0;
    let calledAtMs = 0;
    /** Even a refusal costs time, so the node stops reading from a connection that floods it. */
    const noteCall = (user: string | null) => {
      if (hasLoggedIn) return;
      hasLoggedIn = user !== null;
      if (hasLoggedIn) return onLogin();
      throttle.charge(address);
      callsInARow = performance.now() - calledAtMs < PAUSE_MS ? callsInARow + 1 : 1;
      calledAtMs = performance.now();
      const waitMs = callsInARow <= UNTHROTTLED_CALLS || socket.isPaused() ? 0 : throttle.queue(address);
      if (waitMs === 0) return;
      socket.pause();
      setTimeout(() => socket.resume(), waitMs).unref();
    };
    return {
      ...stages,
      onHeaders: (headers) => noteCall(connection.identify(stages.callerOf(headers).loggedInUser()).client.user),
      // The metrics name clients and key prefixes.
      hidesPage: (path) => path === '/metrics' || isAuthOff(),
      refusalOf(headers, path, caller) {
        const user = caller.loggedInUser();
        // The gateway also takes a token from headers that `onHeaders` does not read.
        if (user !== null) noteCall(user);
        const isAllowed = !isAuthOff() && (user !== null || METHODS_BEFORE_LOGIN.has(path));
        if (isAllowed) return stages.refusalOf(headers, path, caller);
        // Both errors make client libraries log in.
        return caller.hasToken ? authErrors.invalidToken : authErrors.userEmpty;
      },
    };
  };
}
