/** The commands of a pair. The operator accepts a loss, or that clients are refused, only after the engine has demanded it. */
import { X509Certificate } from 'node:crypto';
import { type ChangeRequest, previewChange } from '../../../../electron/contract/change-kinds.ts';
import type { Risk } from '../../../../electron/contract/changes/risks.ts';
import { certificateFingerprint } from '../../../../electron/engine/state/certificates/validity.ts';
import type { Tls } from '../node/certificates.ts';
import { accepting, hostIdOf, type Order, refused, type Seat } from '../order.ts';
import { companyCa } from '../setting-orders.ts';

/** Returns a string if the command line would end before it asks the engine. */
type Ask = (seat: Seat) => ChangeRequest | string | Promise<ChangeRequest | string>;

function asked(title: string, ask: Ask, alsoDeclined: readonly Risk['kind'][] = []): Order {
  const once = (named: string, declined: readonly Risk['kind'][]): Order => ({
    title: named,
    async preview(seat) {
      const request = await ask(seat);
      if (typeof request === 'string') return refused(request);
      return accepting(seat.calls, request, await previewChange(seat.calls, request), [...declined, ...alsoDeclined]);
    },
  });
  return { ...once(title, ['loss']), acceptingLoss: once(`${title}, accepting the loss`, []) };
}

const ofCluster =
  (request: (clusterId: string) => ChangeRequest | Promise<ChangeRequest>): Ask =>
  ({ found }) =>
    found === null ? 'no such cluster' : request(found.clusterId);

/** `source` undefined: the one that it has. */
export function createStandby(name: string, source: string | undefined, hosts: readonly string[] = []): Order {
  return asked(`create as a standby of ${source ?? 'its source'}`, async (seat) => {
    const clusterId = (await seat.calls.fleet.get()).clusters.find((one) => one.name === source)?.clusterId;
    if (source !== undefined && clusterId === undefined) return 'no such source';
    const hostIds = seat.found === null ? hosts.map((host) => hostIdOf(seat, host)) : [];
    const of = clusterId === undefined ? undefined : ({ kind: 'cluster', clusterId } as const);
    return { kind: 'standbyCreate', name, hostIds, peerPort: null, clientPort: null, source: of };
  });
}

const promotion = ofCluster((clusterId) => ({ kind: 'standbyPromote', clusterId }));

export const promote = asked('promote', promotion, ['lockout']);
export const promoteOutdated = asked('promote, refusing clients', promotion);

export const detach = asked(
  'detach',
  ofCluster((clusterId) => ({ kind: 'standbyDetach', clusterId })),
);

export const thaw = asked(
  'disarm the alarms',
  ofCluster((clusterId) => ({ kind: 'alarmsDisarm', clusterId })),
);

export const destroySide = asked(
  'destroy',
  ofCluster((clusterId) => ({ kind: 'clusterDestroy', clusterId })),
);

export function revokeClient(clients: readonly Tls[], at: number): Order {
  const { serialNumber: serial } = new X509Certificate(clients[at]?.cert ?? '');
  return asked(
    `revoke client ${at + 1}`,
    ofCluster((clusterId) => ({ kind: 'trustChange', clusterId, change: { kind: 'revokeSerial', serial } })),
  );
}

export const distrustCompanyClients = asked(
  "refuse the clients of the company's CA",
  ofCluster(async (clusterId) => {
    const fingerprint = certificateFingerprint((await companyCa()).certificate);
    return { kind: 'trustChange', clusterId, change: { kind: 'clientCaRemove', fingerprint } };
  }),
);

export function addReceiver(name: string): Order {
  const receiver = { kind: 'webhook', name, url: `https://alerts.example/${name}` } as const;
  return asked(
    `add the receiver ${name}`,
    ofCluster((clusterId) => ({ kind: 'alertSettings', clusterId, changes: [{ kind: 'add', receiver }] })),
  );
}

export function backUpTo(path: string): Order {
  return asked(
    `back up to ${path}`,
    ofCluster((clusterId) => ({ kind: 'backupSettings', clusterId, store: { kind: 'folder', path } })),
  );
}
