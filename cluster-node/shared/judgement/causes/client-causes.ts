/** The causes that lie in the behaviour of clients. */
import { adviceOnDemand, adviceOnLimit } from './client-advice.ts';
import type { CauseDescription } from './description.ts';

export const clientCauses = {
  clientsLoad: { title: 'Client load', brief: () => 'heavy load from clients' },
  quotaReached: {
    title: 'Quota reached',
    brief: () => 'quota reached',
    alarms: { memoryShort: 'had reached the quota' },
    advice: ({ demand = { resource: 'keys' } }) => adviceOnDemand(demand),
  },
  clientHoarding: {
    title: 'Resources held by a client',
    brief: () => 'a client held too much',
    advice: ({ demand }) => adviceOnDemand(demand),
  },
  historyCompacted: { title: 'History compacted too early', brief: () => 'history compacted too early' },
  leasesRevoked: { title: 'Leases revoked by another client', brief: () => 'leases revoked by another client' },
  clientNetwork: { title: 'Client connections unreliable', brief: () => 'faulty network to clients' },
  keyContended: { title: 'Conflicting updates', brief: () => 'conflicting updates of a key' },
  keysDeleted: { title: 'Keys deleted or expired', brief: () => 'keys deleted or expired' },
  leasesExpired: { title: 'Leases renewed too late', brief: () => 'leases renewed too late' },
  slowWatcher: { title: 'Watch read too slowly', brief: () => 'a client read too slowly' },
  requestsAbandoned: { title: 'Client timeout too short', brief: () => 'a client gave up early' },
  lockContended: { title: 'Lock contended', brief: () => 'too many waiters' },
  lockHeld: { title: 'Lock not released', brief: () => 'a client kept a lock' },
  alarmActivated: {
    title: 'Alarm activated by a client',
    brief: () => 'alarm activated by a client',
    alarms: { activated: 'refused puts because of the alarm' },
    advice: () => ['Disarm the alarm, once you know who activated it and why.', ['disarmAlarms'], 'quota-reached'],
  },
  clientsUnauthorized: {
    title: 'Clients not authorized',
    brief: () => 'clients not authorized',
    advice: ({ isDenied }) => [
      isDenied
        ? "Create the client's user if it is missing, and make sure that one of its roles has permission for these keys."
        : "Check the client's password, and make it log in again if its token has expired. If it has no user, create one or disable authentication.",
      ['showClients'],
      'clients-not-served',
    ],
  },
  requestRefused: {
    title: 'Requests refused',
    brief: () => 'requests refused',
    advice: ({ demand, limit }) => (limit === undefined ? adviceOnDemand(demand) : adviceOnLimit(limit)),
  },
} as const satisfies Record<string, CauseDescription>;
