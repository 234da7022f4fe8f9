/**
 * The stages of a request, from top to bottom, for gRPC and the JSON gateway alike. The transport calls stages 1 to 4
 * when a request's headers arrive, and the others when its message has. The gateway reads the body before it
 * identifies the caller.
 */
import type { Socket } from 'node:net';
import { etcdErrors } from '../../kv/errors.ts';
import type { Client } from '../../shared/contract/clients/client-calls.ts';
import { sumResourceUse } from '../../shared/contract/clients/resource-use.ts';
import { createCallMetering } from './accounting/call-counting.ts';
import { ClientResourceAccounts } from './accounting/client-accounts.ts';
import { STREAM_BUDGET_SHARE, type ClientConnection } from './accounting/client-connection.ts';
import { type ClientApiBackend, MAX_CALL_TIMEOUT_MS } from './backend/backend.ts';
import { createCallerResolver, hasRequireLeaderHeader, isAnonymous } from './identity/caller.ts';
import type { IdentifiedCall, GrpcMethods, BidiStream } from './identity/identified-call.ts';
import { withPermissionChecks } from './identity/permission-checks.ts';
import { AuthTokens } from './identity/tokens.ts';
import { readTcpTables } from './limits/dead-connections.ts';
import { FairSharing } from './limits/fair-sharing.ts';
import { OpenBidiCalls } from './limits/open-bidi-calls.ts';
import { OpenConnections } from './limits/open-connections.ts';
import type { ClientServerLimits } from './limits/server-limits.ts';
import { UnreachableClientDetector } from './limits/unreachable-clients.ts';
import { isInService } from './services/health/health-service.ts';
import { serviceMethods } from './services/method-table.ts';
import { BidiCall } from './transport/grpc/bidi-call.ts';
import type { CallStages } from './transport/grpc/call-stages.ts';
import type { RequestHeaders } from './transport/http2/header-decoder.ts';
import { createAnonymousStages } from './anonymous-stages.ts';

/** As in etcd, a message may be this much longer than a request. */
const MESSAGE_OVERHEAD_BYTES = 512 * 1024;
/** Calls that go through the whole store. Only the client's deadline limits them. */
const longCalls = new Set(['Defragment', 'Hash', 'HashKV'].map((name) => `/etcdserverpb.Maintenance/${name}`));
/**
 * The share of `keptBytes` for requests that a rate limit delays. It is too small to make their client count as a heavy
 * user of memory.
 */
const DELAYED_SHARE = 3 / 16;

export function createRequestPipeline(
  backend: ClientApiBackend,
  limits: ClientServerLimits,
  clientScheme: 'http' | 'https',
) {
  const hasLeader = () => backend.status().believedLeader !== 0;
  const tokens = new AuthTokens(backend, Date.now);
  const accounts = new ClientResourceAccounts({
    connections: limits.connections,
    bytes: limits.keptBytes,
    lastingBytes: limits.keptBytes * STREAM_BUDGET_SHARE,
  });
  const openConnections = new OpenConnections(accounts, limits.keptBytesOfOne);
  const openBidiCalls = new OpenBidiCalls();
  const isBlocked = (client: Client) => sharing.limits.blocks(client);
  const onLimitsChanged = () => {
    openBidiCalls.endBlocked(isBlocked);
    openConnections.closeSurplus(isBlocked);
  };
  const sharing: FairSharing = new FairSharing(backend, onLimitsChanged, limits.keptBytes * DELAYED_SHARE);

  const stagesOf = (connection: ClientConnection, socket: Socket): CallStages<IdentifiedCall> => ({
    // 1. identity/: find the user, by token or by certificate.
    callerOf: createCallerResolver(socket, { backend, tokens }),
    // 2. accounting/: count the call under its client and method.
    beginCall: meterCalls(connection, socket),
    // 3. Without a leader, refuse a client that requires one.
    refusalOf,
    // 4. accounting/, limits/: charge the call's memory to its client, and bound its size and duration.
    connection,
    openBidiCalls,
    maxMessageBytes: limits.maxRequestBytes + MESSAGE_OVERHEAD_BYTES,
    maxTimeoutMs,
    ...methods,
  });
  const forAnonymous = createAnonymousStages(backend);
  // Each interceptor wraps every method once, here, so that a request allocates nothing to pass through the list.
  const interceptors: ((next: GrpcMethods) => GrpcMethods)[] = [
    // 5. limits/: wait for the client's rate limit, and then for its fair share of the node.
    (next) => sharing.wrap(next),
    // 6. identity/: wait until this node may serve and can verify the token, and check the permissions.
    (next) => withPermissionChecks(backend, next),
  ];
  // 7. services/: decode the request, run it on the backend, and encode the response.
  const services = serviceMethods(backend, { limits, tokens, sharing, clientScheme });

  const methods = interceptors.reduceRight((next, intercept) => intercept(next), services);
  const meterCalls = createCallMetering(backend.meter, methods);
  const refusalOf = (headers: RequestHeaders) =>
    hasRequireLeaderHeader(headers) && !hasLeader() ? etcdErrors.noLeader : null;
  backend.meter.queuedRequests = () => sharing.queuedRequests;
  backend.meter.holdings = () => sumResourceUse([...accounts.holdings(), ...sharing.leases.holdings()]);
  const unreachable = new UnreachableClientDetector({
    rhythms: backend.meter.rhythms,
    connections: () => openConnections.ofCallers(),
    readTcpTables,
  });
  backend.meter.unreachableClients = () => unreachable.read();
  backend.meter.everySecond.add(() => {
    void unreachable.poll(backend.meter.nowMs());
    for (const stream of backend.watches.blockedStreams)
      if (stream instanceof BidiCall) (stream as BidiStream).counted.note('watchLagSeconds');
  });
  return {
    sharing,
    connectedClients: () => openConnections.size,
    areConnectionsShort: () => accounts.areConnectionsShort,
    /** null: the client has used up its share of the connections. `onLogin`: an anonymous connection has shown a valid token. */
    connect: (socket: Socket, onLogin: () => void): CallStages<IdentifiedCall> | null => {
      const connection = openConnections.add(socket);
      if (!connection.isWithinShare) return null;
      const stages = stagesOf(connection, socket);
      return isAnonymous(socket) ? forAnonymous(stages, { socket, connection, onLogin }) : stages;
    },
    /** Call it every few seconds. It ends the calls and connections that this node should no longer serve. */
    checkOpenCalls: () => {
      if (isInService(backend)) openBidiCalls.poll(hasLeader());
      else openBidiCalls.endAll();
      openConnections.closeSurplus(isBlocked);
      void openConnections.closeDeadIfShort();
    },
    endTurnedAway: () => openBidiCalls.endTurnedAway(),
    /** Sends the clients of waiting and streaming calls to another node. */
    close: () => {
      sharing.gate.close();
      openBidiCalls.endAll();
    },
  };
}

function maxTimeoutMs(path: string): number {
  return longCalls.has(path) ? Infinity : MAX_CALL_TIMEOUT_MS;
}
