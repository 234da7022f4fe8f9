/** The trouble that each runbook is for, made for real. They follow each other on one cluster, in this order. */
import { closeSync, cpSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { nodeExitCodes } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { PEER_DISKS_FILE } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Runbook } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { expireCertificates } from '../../fixtures/engine/expired.ts';
import { lightDist } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import type { Site } from './site.ts';

export interface Testbed {
  readonly site: Site;
  /** An application. It keeps its files unless a case gives it others. */
  client: EtcdClient;
}

type Act = (testbed: Testbed) => Promise<unknown>;

export interface RunbookCase {
  /** Keyed by heading: what happens before the section's commands, and what must hold after them. */
  readonly before: Readonly<Record<string, Act>>;
  readonly after?: Readonly<Record<string, Act>>;
  /** Headings whose commands another test follows. */
  readonly elsewhere?: readonly string[];
  /** Why it cannot be played here. */
  readonly obstacle?: (site: Site) => string | null;
}

const LOOKS = 'Symptoms';
const MEGABYTE = Buffer.alloc(1_000_000, 'x');

const put = ({ client }: Testbed, key: string, value: string) => until(`a put of ${key}`, () => client.put(key, value));
const has = (key: string, value: string | null) => async (testbed: Testbed) => {
  const { found } = await until(`a read of ${key}`, async () => ({ found: await testbed.client.get(key) }));
  expect(found && Buffer.from(found.value).toString()).toBe(value);
};

async function fillQuota({ client }: Testbed): Promise<void> {
  let count = 0;
  await until('the quota', () =>
    client.put(`cache/${count++}`, MEGABYTE).then(
      () => false,
      (error: Error) => /space exceeded/.test(error.message),
    ),
  );
}

function fill(path: string): void {
  const file = openSync(path, 'a');
  for (let bytes = 1 << 20; bytes >= 512; bytes /= 2)
    try {
      for (;;) writeSync(file, Buffer.alloc(bytes));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  closeSync(file);
}

/** A copy of the build whose nodes refuse to start. Returns its `dist`. */
function brokenRelease(folder: string): string {
  const dist = join(folder, 'dist');
  for (const part of ['app', 'cli', 'history', 'node', 'runtime', 'build.json'])
    cpSync(join(lightDist, part), join(dist, part), { recursive: true });
  for (const part of ['node_modules', 'package.json']) symlinkSync(join(root, part), join(folder, part));
  const edit = (file: string, change: (text: string) => string) =>
    writeFileSync(join(dist, file), change(readFileSync(join(dist, file), 'utf8')));
  edit(
    'node/synod-node.cjs',
    (text) => `${text}\nif (process.argv[2] === 'run') process.exit(${nodeExitCodes.badConfig});\n`,
  );
  edit('build.json', (text) => text.replace(/-[0-9a-f]{12}"/, '-broken"'));
  return dist;
}

/**
 * While `absent` is down, the disk of `forgetful` loses writes that it has confirmed. Then `keeper`, which has them, is down
 * while the other two write something else. It has also forgotten what it knew of their disks, as after a power cut.
 */
async function diverge({ site }: Testbed, [keeper, forgetful, absent]: readonly [Place, Place, Place]): Promise<void> {
  const dataOf = ([, host]: Place) => site.dataDirOn(host);
  const stop = ([node]: Place) => site.succeeds(`synod node stop ${node} --yes`);
  const start = ([node]: Place) => site.run(`synod node start ${node}`);
  const write = async (owner: string) => {
    await until(`a put of ${owner}`, () => site.succeeds(`etcdctl put owner ${owner}`));
    // `--yes` accepts only an outage that the preview shows, so the console must see the quorum before the next stop.
    await until('the console sees the quorum', async () => {
      const { clusters } = JSON.parse(await site.succeeds('synod --json status')) as { clusters: [ClusterView] };
      return clusters[0].quorum.working >= clusters[0].quorum.size;
    });
  };
  const platter = join(site.dir, 'platter');
  await site.useAccess();
  await stop(absent);
  await stop(forgetful);
  cpSync(dataOf(forgetful), platter, { recursive: true });
  await start(forgetful);
  await write('alice');
  await stop(forgetful);
  await stop(keeper);
  for (const folder of ['log', 'synced']) {
    rmSync(join(dataOf(forgetful), folder), { recursive: true });
    cpSync(join(platter, folder), join(dataOf(forgetful), folder), { recursive: true });
  }
  rmSync(platter, { recursive: true });
  rmSync(join(dataOf(keeper), PEER_DISKS_FILE));
  await Promise.all([start(forgetful), start(absent)]);
  await write('bob');
}

type Place = readonly [node: string, host: string];

let stopCalling = () => {};

/** The runbooks for a reinstalled host and a lost site need other hosts, so each has its own test file. */
export const cases: Readonly<Record<Exclude<Runbook, 'host-reinstalled' | 'site-lost'>, RunbookCase>> = {
  'keys-deleted': {
    // In test/release/clients/namespace-undo.test.ts.
    elsewhere: ['If a Kubernetes namespace was deleted'],
    before: {
      async [LOOKS](testbed) {
        while (Number((await put(testbed, 'config/limits', '100')).header?.revision) < 100);
        await testbed.site.succeeds('synod cluster backup orders --to orders.backup');
        await testbed.client.deleteRange({ key: Buffer.from('config/limits') });
      },
      'If the history is no longer available': (testbed) => put(testbed, 'config/limits', 'later'),
    },
    after: {
      'Find the change, and undo it': has('config/limits', '100'),
      'If the history is no longer available': has('config/limits', '100'),
      'If you restored the wrong backup': has('config/limits', 'later'),
    },
  },
  'no-quorum': {
    before: {
      async [LOOKS]({ site }) {
        for (const node of ['node-2', 'node-3']) await site.succeeds(`synod node stop ${node} --yes`);
      },
    },
  },
  'quota-reached': {
    before: {
      [LOOKS]: fillQuota,
      // The first endpoint lags, so that it answers from a state without the previous command.
      async 'Delete keys and compact the history'({ site }) {
        await site.run('synod failover node-2');
        await site.succeeds('synod fault inject slow-links node-1 --partition deafen --delay 300ms --yes');
      },
      'Or raise the quota': fillQuota,
    },
    after: {
      async 'Delete keys and compact the history'(testbed) {
        await testbed.site.succeeds('synod fault heal');
        await put(testbed, 'room', 'again');
      },
    },
  },
  'disk-full': {
    obstacle: ({ smallDisk }) => (smallDisk === null ? 'only root can mount a small disk' : null),
    before: {
      async [LOOKS]({ site }) {
        fill(join(site.smallDisk ?? '', 'ballast'));
        const { endpoints } = await site.useAccess();
        await site.succeeds('head -c 1000000 /dev/zero > megabyte');
        const puts = `for i in 1 2 3 4 5 6 7 8; do ETCDCTL_ENDPOINTS=${endpoints[1]} etcdctl put large < megabyte; done`;
        await until(
          'a full log',
          async () => {
            await site.run(puts);
            return (await site.succeeds('synod status')).includes('no space left for the log');
          },
          120_000,
        );
      },
    },
    after: {
      async 'Free some space'({ site }) {
        rmSync(join(site.smallDisk ?? '', 'ballast'));
        await until('room', async () => !(await site.succeeds('synod status')).includes('no space left'));
        fill(join(site.smallDisk ?? '', 'ballast'));
      },
    },
  },
  'clients-not-served': {
    before: {
      async [LOOKS]({ site, client }) {
        await site.succeeds('etcdctl user add root --no-password && etcdctl auth enable');
        const calling = setInterval(() => void client.put('refused', '').catch(() => undefined), 100);
        stopCalling = () => clearInterval(calling);
      },
    },
    after: {
      async 'Verify the result'({ site }) {
        stopCalling();
        await site.useAccess();
      },
    },
  },
  'upgrade-gone-wrong': {
    before: {
      async [LOOKS]({ site }) {
        await site.startConsole(brokenRelease(join(site.dir, 'next')));
        expect((await site.run('synod cluster apply orders --yes')).code).toBe(1);
      },
      // The release is broken on every host, so going on needs a mended one.
      'Retry the upgrade': ({ site }) => site.startConsole(),
    },
  },
  'certificates-expired': {
    before: {
      async [LOOKS]({ site }) {
        const { clusters } = JSON.parse(await site.succeeds('synod --json status')) as { clusters: [ClusterView] };
        await expireCertificates({ stateDir: site.stateDir, cluster: clusters[0], homes: site.homes }, 'nodes');
      },
    },
  },
  'console-lost': {
    before: {
      async [LOOKS]({ site }) {
        await site.openNewConsole();
      },
      'What to do': ({ site }) => site.addHosts(['db1', 'db2', 'db3', 'db4']),
    },
    after: {
      'Create a new CA if the key is lost': ({ site }) => site.succeeds('etcdctl put old files'),
      async 'Update the clients and remove the old CA'(testbed) {
        testbed.client.close();
        testbed.client = await testbed.site.newClient();
      },
    },
  },
  'replicas-differ': {
    before: {
      async [LOOKS](testbed) {
        await diverge(testbed, [
          ['node-1', 'db1'],
          ['node-2', 'db2'],
          ['node-3', 'db3'],
        ]);
        await testbed.site.run('synod node start node-1');
        const said = /node-1: its log differs from the majority.*synod runbook replicas-differ/s;
        await until('the finding', async () => said.test(await testbed.site.succeeds('synod status')));
      },
      async 'No side has a majority'(testbed) {
        const { site } = testbed;
        await diverge(testbed, [
          ['node-2', 'db2'],
          ['node-3', 'db3'],
          ['node-4', 'db1'],
        ]);
        // node-3 is restarted, because it would still count node-4 on its side for a moment, and outvote node-2.
        for (const node of ['node-4', 'node-3']) await site.succeeds(`synod node stop ${node} --yes`);
        await site.run('synod node start node-3');
        // The node cannot catch up, and the command would wait a minute for that.
        const starting = site.runInShell('synod node start node-2');
        await until('the finding', async () => /no majority agrees/.test(await site.succeeds('synod status')));
        await site.succeeds('synod cluster stop-operation orders');
        await starting;
      },
    },
    after: {
      'One node differs from the majority': has('owner', 'bob'),
      'No side has a majority': has('owner', 'alice'),
    },
  },
  'disk-or-host-dead': {
    before: {
      async [LOOKS]({ site }) {
        await site.succeeds('synod node stop node-2 --yes');
        rmSync(join(site.nodeDirOn('db2'), 'data'), { recursive: true });
        await site.run('synod node start node-2');
      },
      'The host is permanently lost': ({ site }) => site.cutPower('db3'),
    },
    after: { 'Verify the result': ({ site }) => site.renameSpare() },
  },
  'majority-lost': {
    before: {
      async [LOOKS]({ site }) {
        for (const host of ['db2', 'db3']) await site.cutPower(host);
        await until(
          'the offer',
          async () => (await site.succeeds('synod status')).includes('cluster recover orders'),
          60_000,
        );
      },
    },
  },
};
