/** Troubles that other clients make. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../../../../../electron/engine/hosts/etcd/client.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  userLeafRequest,
} from '../../../../../electron/engine/state/certificates/certificates.ts';
import { run } from '../../../../lab/command.ts';
import { QUOTA_BYTES } from '../testbed.ts';
import { approachSnapshot, logs } from './log.ts';
import { dropKeys, type Heal, healsItself, MIB, repeating, type Setting, startLoad, type Trouble } from './trouble.ts';

const ROOT = 'root:of-this-lab';
const BIG = { key: Buffer.from('big/'), rangeEnd: Buffer.from('big0') };

/** Puts keys below `big/`, until there are enough or one is refused. */
async function fill({ node }: Setting, { count, valueBytes }: { count: number; valueBytes: number }): Promise<void> {
  const client = node.connect();
  const put = (key: number) => client.put(`big/${valueBytes}/${key}`, Buffer.alloc(valueBytes, 'v'));
  const atOnce = Math.ceil(MIB / valueBytes);
  for (let next = 0; next < count; next += atOnce) {
    const puts = await Promise.allSettled(Array.from({ length: atOnce }, (_, at) => put(next + at)));
    if (puts.some(({ status }) => status === 'rejected')) break;
  }
  client.close();
}

/** etcdctl cannot activate an alarm, so this uses the JSON gateway. */
function alarm({ testbed, node }: Setting, action: 'ACTIVATE' | 'DEACTIVATE'): Promise<string> {
  const { ca, cert, key } = testbed.access;
  const login = ['--noproxy', '*', '--cacert', ca, '--cert', cert, '--key', key];
  const body = JSON.stringify({ action, alarm: 'NOSPACE', memberID: '1' });
  return run(['curl', '-fsS', ...login, '-d', body, `${node.endpoint}/v3/maintenance/alarm`]);
}

function callers(client: EtcdClient, stops: readonly Heal[]): Heal {
  return () => Promise.all(stops.map((stop) => stop())).then(() => client.close());
}

export const clientTroubles = {
  snapshot: {
    cause: 'snapshot',
    isEverywhere: true,
    lastsMs: 0,
    prepare: approachSnapshot,
    make: async ({ node }) => {
      await logs(node, 'took a snapshot').finally(startLoad(node, { writers: 2, restMs: 10, valueBytes: 100 }));
      return healsItself;
    },
  },
  burst: {
    cause: 'clientsLoad',
    isEverywhere: true,
    lastsMs: 4000,
    make: (setting) => {
      const stop = startLoad(setting.node, { writers: setting.random.integer(100, 400), restMs: 0, valueBytes: 64 });
      return Promise.resolve(() => stop().then(() => dropKeys(setting, 'load/')));
    },
  },
  hugeRanges: {
    cause: 'clientsLoad',
    isEverywhere: true,
    prepare: (setting) => fill(setting, { count: 2000, valueBytes: 8192 }).then(() => sleep(2000)),
    make: (setting) => {
      const client = setting.node.connect();
      const stop = callers(
        client,
        Array.from({ length: 2 }, () => repeating(() => client.range(BIG), 0)),
      );
      return Promise.resolve(() => stop().then(() => dropKeys(setting, 'big/')));
    },
  },
  quota: {
    cause: 'quotaReached',
    isEverywhere: true,
    failsClient: true,
    // Filling is a load of its own, so most of it comes before the incident.
    prepare: async (setting) => {
      await dropKeys(setting, 'big/');
      await fill(setting, { count: (0.85 * QUOTA_BYTES) / MIB, valueBytes: MIB });
      await sleep(2000);
    },
    make: async (setting) => {
      await fill(setting, { count: QUOTA_BYTES / MIB, valueBytes: MIB / 2 });
      return () => dropKeys(setting, 'big/');
    },
  },
  alarm: {
    cause: 'alarmActivated',
    isEverywhere: true,
    failsClient: true,
    make: (setting) => alarm(setting, 'ACTIVATE').then(() => () => alarm(setting, 'DEACTIVATE')),
  },
  /** The client has no user. */
  authEnabled: {
    cause: 'clientsUnauthorized',
    isEverywhere: true,
    failsClient: true,
    prepare: async ({ testbed }) => {
      await testbed.etcdctl('user', 'add', ROOT);
      await testbed.etcdctl('user', 'grant-role', 'root', 'root');
    },
    make: async ({ testbed }) => {
      await testbed.etcdctl('auth', 'enable');
      return async () => {
        await testbed.etcdctl('--user', ROOT, 'auth', 'disable');
        await testbed.etcdctl('user', 'delete', 'root');
      };
    },
  },
  /** One client asks 70 times a minute for the same list, at a revision that is compacted. */
  refusedList: {
    cause: 'requestRefused',
    isEverywhere: true,
    lastsMs: 13_000,
    prepare: (setting) => dropKeys(setting, 'big/'),
    make: ({ node }) => {
      const client = node.connect();
      return Promise.resolve(callers(client, [repeating(() => client.range({ ...BIG, revision: 1n }), 850)]));
    },
  },
  /** One client among working ones has a certificate of another cluster. */
  strayClient: {
    cause: null,
    isEverywhere: true,
    make: async ({ node, testbed }) => {
      const { certificate, key } = await issueCertificate(
        await createCertificateAuthority('c-foreign0', Date.now()),
        userLeafRequest('stray'),
        Date.now(),
      );
      const tls = { ca: readFileSync(testbed.access.ca, 'utf8'), cert: certificate, key };
      return repeating(() => {
        const client = new EtcdClient({ endpoint: node.endpoint, tls });
        return client.put('stray', '').finally(() => client.close());
      }, 200);
    },
  },
} as const satisfies Record<string, Trouble>;
