/** The causes that lie in the behaviour of clients. */
import type { CauseDescription } from './description.ts';

export const clientCauses = {
  clientsLoad: { title: 'Client load', brief: () => 'heavy load from clients' },
  quotaReached: { title: 'Quota reached', brief: () => 'quota reached' },
  clientHoarding: { title: 'Resources held by a client', brief: () => 'a client held too much' },
  historyCompacted: { title: 'History compacted too early', brief: () => 'history compacted too early' },
  leasesRevoked: { title: 'Leases revoked by another client', brief: () => 'leases revoked by another client' },
  lockHeld: { title: 'Lock not released', brief: () => 'a client kept a lock' },
  alarmActivated: { title: 'Alarm activated by a client', brief: () => 'alarm activated by a client' },
  clientsUnauthorized: { title: 'Clients not authorized', brief: () => 'clients not authorized' },
  requestRefused: { title: 'Requests refused', brief: () => 'requests refused' },
} as const satisfies Record<string, CauseDescription>;
