/** The causes that lie in the behaviour of clients. */
import { adviceOnClientDemand, adviceOnClientLimit } from './client-advice.ts';
import type { CauseDescription, CauseDetails } from './description.ts';

const onClient = ({ step, demand, limit }: CauseDetails) =>
  step ?? (limit === undefined ? adviceOnClientDemand(demand) : adviceOnClientLimit(limit));

export const clientCauses = {
  clientsLoad: {
    title: 'Client load',
    brief: () => 'heavy load from clients',
    symptomOf: ['connectionStorm'],
    advice: onClient,
  },
  connectionStorm: {
    title: 'Many clients connected at once',
    brief: () => 'many clients connected at once',
    advice: () => [
      'Make each process share one connection, and start clients and restart nodes gradually. If leases expired, raise their TTL.',
      ['showClients'],
    ],
  },
  quotaReached: {
    title: 'Quota reached',
    brief: () => 'quota reached',
    alarms: { memoryShort: 'had reached the quota' },
    advice: ({ demand = { resource: 'keys' } }) => adviceOnClientDemand(demand),
  },
  clientHoarding: { title: 'Resources held by a client', brief: () => 'a client held too much', advice: onClient },
  historyCompacted: {
    title: 'History compacted too early',
    brief: () => 'history compacted too early',
    advice: onClient,
  },
  leasesRevoked: {
    title: 'Leases revoked by another client',
    brief: () => 'leases revoked by another client',
    advice: ({ demand }) =>
      adviceOnClientDemand({ resource: 'requests', ...demand, fix: 'make it revoke only its own leases' }),
  },
  clientNetwork: {
    title: 'Client connections unreliable',
    brief: () => 'faulty network to clients',
    advice: () => [
      'Check the network between the clients and the hosts, including firewalls, proxies and load balancers. On a host, ss -ti shows which connections retransmit.',
      ['showClients'],
    ],
  },
  keyContended: {
    title: 'Conflicting updates',
    brief: () => 'conflicting updates of a key',
    advice: () => [
      'Make the clients read the key again and wait for a random time before they retry, or spread the updates over more keys.',
      ['showClients'],
    ],
  },
  keysDeleted: {
    title: 'Keys deleted or expired',
    brief: () => 'keys deleted or expired',
    advice: ({ step }) =>
      step ?? [
        'If a lease expired, find out why its client stopped renewing it, and make the client write its keys again.',
        ['showClients'],
      ],
  },
  leasesExpired: {
    title: 'Leases renewed too late',
    brief: () => 'leases renewed too late',
    advice: () => [
      'Give the leases a longer time to live, renew them more often, and check whether the client pauses.',
      ['showClients'],
    ],
  },
  slowWatcher: {
    title: 'Watch read too slowly',
    brief: () => 'a client read too slowly',
    advice: () => [
      'Make the client read its events faster or watch fewer keys, and check the bandwidth of its network.',
      ['showClients'],
    ],
  },
  requestsAbandoned: {
    title: 'Client timeout too short',
    brief: () => 'a client gave up early',
    advice: () => [
      "Raise the client's request timeout. If it is already long, check whether the client or its network is slow.",
      ['showClients'],
    ],
  },
  lockContended: {
    title: 'Lock contended',
    brief: () => 'too many waiters',
    advice: () => ['Make the clients hold the lock for less time, or split it into several locks.', ['showClients']],
  },
  lockHeld: {
    title: 'Lock not released',
    brief: () => 'a client kept a lock',
    advice: ({ who: client = 'the holder', mayBePrimary }) => {
      const check = `Check whether ${client} is still making progress.`;
      const stop = 'If the client hangs, stop it. The lock is released when its lease expires.';
      if (mayBePrimary)
        return [`${check} A primary keeps its lock on purpose while a standby waits. ${stop}`, ['showClients']];
      return [
        `${check} ${stop} Revoking its leases releases the lock immediately, but also deletes all other keys that are attached to them.`,
        ['showClients', { kind: 'revokeLeases', client }],
      ];
    },
  },
  alarmActivated: {
    title: 'Alarm activated by a client',
    brief: () => 'alarm activated by a client',
    alarms: { activated: 'refused puts because of the alarm' },
    advice: () => ['Disarm the alarm, once you know who activated it and why.', ['disarmAlarms'], 'quota-reached'],
  },
  clientsUnauthorized: { title: 'Clients not authorized', brief: () => 'clients not authorized', advice: onClient },
  requestRefused: { title: 'Requests refused', brief: () => 'requests refused', advice: onClient },
} as const satisfies Record<string, CauseDescription>;
