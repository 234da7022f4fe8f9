/**
 * Every method of the client API. A new call goes into its service's file, and a new service into this table.
 * identity/permission-checks.ts says who checks its permissions, and transport/http/gateway-calls.ts gives it a JSON form.
 */
import type { ClientApiBackend } from '../backend/backend.ts';
import type { GrpcMethods } from '../identity/identified-call.ts';
import type { AuthTokens } from '../identity/tokens.ts';
import type { FairSharing } from '../limits/fair-sharing.ts';
import type { ClientServerLimits } from '../limits/server-limits.ts';
import { alarmMethods } from './administration/alarm-service.ts';
import { authMethods } from './administration/auth-service.ts';
import { maintenanceMethods } from './administration/maintenance-service.ts';
import { memberMethods } from './administration/member-service.ts';
import { snapshotMethods } from './administration/snapshot-service.ts';
import { statusMethods } from './administration/status-service.ts';
import { healthCheckMethod, healthWatchMethod } from './health/health-service.ts';
import { inspectionMethods } from './inspection/inspection-service.ts';
import { kvMethods } from './kv/kv-service.ts';
import { writeIfUnchangedMethod } from './kv/write-if-unchanged.ts';
import { leaseMethods, keepAliveMethods } from './lease/lease-service.ts';
import { revokeClientLeasesMethod } from './lease/revoke-client-leases.ts';
import { revokeIfUnchangedMethod } from './lease/revoke-if-unchanged.ts';
import { lockMethods } from './lock/lock-service.ts';
import { watchMethods } from './watch/watch-service.ts';

interface ServiceDeps {
  readonly limits: ClientServerLimits;
  readonly tokens: AuthTokens;
  /** Watches, renewals and locks apply the limits to each message themselves. */
  readonly sharing: FairSharing;
  readonly clientScheme: 'http' | 'https';
}

export function serviceMethods(
  backend: ClientApiBackend,
  { limits, tokens, sharing, clientScheme }: ServiceDeps,
): GrpcMethods {
  return {
    methods: new Map([
      ...kvMethods(backend, limits),
      ...leaseMethods(backend),
      ...maintenanceMethods(backend),
      ...statusMethods(backend),
      healthCheckMethod(backend),
      ...memberMethods(backend, clientScheme),
      ...alarmMethods(backend),
      ...authMethods(backend, tokens, limits),
      ...inspectionMethods(backend),
      writeIfUnchangedMethod(backend, limits),
      revokeClientLeasesMethod(backend),
      revokeIfUnchangedMethod(backend),
    ]),
    streams: new Map(snapshotMethods(backend)),
    bidiMethods: new Map([
      ...watchMethods(backend, limits.progressMs, (counted, create) => sharing.gate.delaysWatch(counted, create)),
      ...keepAliveMethods(backend, {
        isOverLimit: (client) => !sharing.limits.admits(client),
        paceOf: sharing.paceRenewal.bind(sharing),
      }),
      ...lockMethods(backend, limits.maxRequestBytes, sharing),
      healthWatchMethod(backend),
    ]),
  };
}
