/** Troubles that only applications feel, while the cluster is healthy. */
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync, readFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Compare, Compare_CompareTarget, RequestOp } from '../../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdClient } from '../../../../../electron/engine/hosts/etcd/client.ts';
import { dropKeys, type Heal, repeating, type Setting, type Trouble } from './trouble.ts';

const PREFIX = 'app/';
const ALL = { key: Buffer.from(PREFIX), rangeEnd: Buffer.from('app0') };
const lasting = { isEverywhere: true, lastsMs: 25_000 } as const;

const putOf = (key: string, lease = 0n) =>
  RequestOp.create({ request: { $case: 'requestPut', value: { key: Buffer.from(key), lease } } });

/** The application that suffers, under a name of its own. */
async function connectShop({ node, testbed }: Setting): Promise<EtcdClient> {
  return new EtcdClient({ endpoint: node.endpoint, tls: await testbed.credentialsOf('shop') });
}

function ending(setting: Setting, client: EtcdClient, stops: readonly Heal[]): Heal {
  return async () => {
    await Promise.all(stops.map((stop) => stop()));
    client.close();
    await dropKeys(setting, PREFIX);
  };
}

/** Runs etcdctl as an application until it ends or is stopped. */
async function etcdctlAs({ node, testbed }: Setting, application: string) {
  const { cert, key } = await testbed.credentialsOf(application);
  const file = join(testbed.stateDir, `${application}.pem`);
  writeFileSync(file, `${cert}\n${key}`, { mode: 0o600 });
  const login = ['--endpoints', node.endpoint, '--cacert', testbed.access.ca, '--cert', file, '--key', file];
  return (...words: string[]) => {
    const child = spawn('etcdctl', [...login, ...words], {
      env: { ...process.env, ETCDCTL_API: '3' },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const ended = once(child, 'close');
    const stop = () => {
      child.kill('SIGINT');
      return ended;
    };
    return { answered: Promise.race([once(child.stdout, 'data'), ended]), stop };
  };
}

/** The independent client needs a user too, under the name in its certificate. */
function usersIn({ access }: Setting['testbed']): Set<string> {
  const { subject } = new X509Certificate(readFileSync(access.cert));
  return new Set(['root', 'shop', /CN=(.*)/.exec(subject)?.[1] ?? 'root']);
}

/** A node reports only clients that it has served. */
async function becomeKnown(client: EtcdClient): Promise<void> {
  for (let count = 0; count < 4; count++) await client.put(`${PREFIX}state`, '');
}

export const applicationTroubles = {
  /** A batch has outgrown the limit of 128 operations. The application's heartbeats still succeed. */
  oversizedBatch: {
    ...lasting,
    cause: 'requestRefused',
    make: async (setting) => {
      const shop = await connectShop(setting);
      await becomeKnown(shop);
      const success = Array.from({ length: 150 }, (_, at) => putOf(`${PREFIX}${at}`));
      const save = () => Promise.allSettled([shop.txn({ compare: [], success, failure: [] }), shop.put(PREFIX, '')]);
      return ending(setting, shop, [repeating(save, 700)]);
    },
  },
  /** An application is redeployed with http://. */
  withoutTls: {
    ...lasting,
    cause: 'clientsUnauthorized',
    make: async (setting) => {
      const { node, testbed } = setting;
      const edge = new EtcdClient({ endpoint: node.endpoint, tls: await testbed.credentialsOf('edge') });
      await becomeKnown(edge);
      const plain = () => once(request(node.endpoint.replace('https', 'http'), { method: 'POST' }).end(), 'response');
      return ending(setting, edge, [repeating(plain, 500)]);
    },
  },
  /** An application restarts with an old password. */
  oldPassword: {
    ...lasting,
    cause: 'clientsUnauthorized',
    prepare: async ({ testbed }) => {
      for (const user of usersIn(testbed)) {
        await testbed.etcdctl('user', 'add', `${user}:new`);
        await testbed.etcdctl('user', 'grant-role', user, 'root');
      }
      await testbed.etcdctl('auth', 'enable');
    },
    make: async (setting) => {
      const shop = await etcdctlAs(setting, 'shop');
      const save = (password: string) => shop('--user', `shop:${password}`, 'put', `${PREFIX}state`, 'v').answered;
      for (let count = 0; count < 3; count++) await save('new');
      const stop = repeating(() => save('old'), 1500);
      return async () => {
        await stop();
        await setting.testbed.etcdctl('--user', 'root:new', 'auth', 'disable');
        for (const user of usersIn(setting.testbed)) await setting.testbed.etcdctl('user', 'delete', user);
      };
    },
  },
  /** A watcher keeps asking for a revision that is compacted. */
  lostWatch: {
    ...lasting,
    cause: 'requestRefused',
    prepare: (setting) => dropKeys(setting, PREFIX),
    make: async (setting) => {
      const shop = await connectShop(setting);
      await becomeKnown(shop);
      const watch = async () => {
        for await (const { canceled } of shop.watch(PREFIX, 1)) if (canceled) break;
      };
      return ending(setting, shop, [repeating(watch, 1500)]);
    },
  },
  /** A job compacts up to the newest revision, so the second page of each list is refused. */
  earlyCompaction: {
    ...lasting,
    cause: 'historyCompacted',
    make: async (setting) => {
      const [shop, batch] = await Promise.all([connectShop(setting), etcdctlAs(setting, 'batch')]);
      const revision = async () => (await shop.range(ALL)).header?.revision ?? 0n;
      const compact = async () => batch('compact', String(await revision())).answered;
      const list = async () => shop.range({ ...ALL, revision: await sleep(1500, await revision()) });
      return ending(setting, shop, [repeating(compact, 1000), repeating(list, 0), repeating(list, 0)]);
    },
  },
  /** The holder's session stays alive. etcdctl builds its lock from keys and leases, as every Go client does. */
  hungLockHolder: {
    ...lasting,
    lastsMs: 45_000,
    cause: 'lockHeld',
    make: async (setting) => {
      const [shop, batch] = await Promise.all([etcdctlAs(setting, 'shop'), etcdctlAs(setting, 'batch')]);
      const holder = batch('lock', `${PREFIX}lock`);
      await holder.answered;
      const tryToLock = () => {
        const { answered, stop } = shop('lock', `${PREFIX}lock`);
        return Promise.race([answered, sleep(5000)]).then(stop);
      };
      const stops = [holder.stop, repeating(tryToLock, 1000), repeating(tryToLock, 1000)];
      return () => Promise.all(stops.map((stop) => stop()));
    },
  },
  /** Workers retry a compare-and-swap on one key. */
  contendedKey: {
    ...lasting,
    cause: 'keyContended',
    make: (setting) => {
      const [client, key] = [setting.node.connect(), `${PREFIX}counter`];
      const swap = async () => {
        const targetUnion = { $case: 'modRevision', value: (await client.get(key))?.modRevision ?? 0n } as const;
        const unchanged = Compare.create({ key: Buffer.from(key), target: Compare_CompareTarget.MOD, targetUnion });
        await sleep(150);
        await client.txn({ compare: [unchanged], success: [putOf(key)], failure: [] });
      };
      return Promise.resolve(
        ending(
          setting,
          client,
          Array.from({ length: 16 }, () => repeating(swap, 200)),
        ),
      );
    },
  },
  /** 1,500 keys share a lease that nobody renews, so lookups find nothing. */
  leaseExpiry: {
    ...lasting,
    cause: 'keysDeleted',
    orCause: 'leasesExpired',
    make: async (setting) => {
      const [shop, batch] = [await connectShop(setting), setting.node.connect()];
      const lease = await batch.grantLease(8);
      for (let first = 0; first < 1500; first += 100) {
        const success = Array.from({ length: 100 }, (_, at) => putOf(`${PREFIX}${first + at}`, lease));
        await batch.txn({ compare: [], success, failure: [] });
      }
      batch.close();
      return ending(setting, shop, [repeating(() => shop.get(`${PREFIX}7`), 200)]);
    },
  },
} as const satisfies Record<string, Trouble>;
