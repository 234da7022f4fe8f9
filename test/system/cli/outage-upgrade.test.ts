/** A cluster of the first release is adopted and upgraded on hosts where a cluster of the previous release serves clients. */
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { hasReleased, PREVIOUS_VERSION } from '../../fixtures/released-bundle.ts';
import { filledIn } from '../../fixtures/released/calls.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { DEADLINE_MS } from '../../fixtures/until.ts';
import {
  contentsOf,
  etcdctlFor,
  expectOnlyUpgradeOffered,
  fillWithEtcdctl,
  labOfRelease,
  lightRelease,
  withConsole,
} from './upgrade-from.ts';

interface Lab {
  readonly user: string;
  readonly clientKeyPath: string;
  readonly hosts: readonly { name: string; address: string; sshPort: number; hostKeyFingerprint: string }[];
}

const HOSTS = '--hosts host-1,host-2,host-3';
const read = (path: string) => readFileSync(path, 'utf8');

/** The nodes of a cluster as their hosts have them: the installed program, and the process. */
function nodesOnHosts(labRoot: string, cluster: string) {
  return globSync(join(labRoot, 'host-*/.synod/nodes/n-*'))
    .filter((dir) => JSON.parse(read(join(dir, 'config.json'))).clusterName === cluster)
    .map((dir) => ({
      launch: join(dir, 'launch.json'),
      pid: Number(JSON.parse(read(join(dir, 'run/node.json'))).pid),
    }));
}

function isRunning(pid: number): boolean {
  try {
    return read(`/proc/${pid}/cmdline`) !== '';
  } catch {
    return false;
  }
}

test.runIf(hasReleased())(
  'an upgrade from 0.1.0 resumes after the CLI is killed, and disturbs no other cluster on its hosts',
  { timeout: 900_000 },
  async () => {
    const first = await labOfRelease('0.1.0');
    const labRoot = labRootFor(join(first.folder, 'state'));
    const folder = join(first.folder, 'b');
    mkdirSync(folder);
    const lab = JSON.parse(read(join(labRoot, 'lab.json'))) as Lab;
    const beside = await withConsole(lightRelease(PREVIOUS_VERSION, folder), folder, async (call) => {
      for (const { name, address, sshPort, hostKeyFingerprint } of lab.hosts)
        await call(
          `host add ${name} --address ${address} --port ${sshPort} --user ${lab.user} --key ${lab.clientKeyPath} --fingerprint ${hostKeyFingerprint}`,
        );
      await call(`cluster create beside ${HOSTS}`);
      return call('cluster access beside');
    });
    // It is created last, so that the newest cluster on each host has the oldest agent.
    const access = await withConsole(first.script, first.folder, async (call) => {
      await call(`cluster create old ${HOSTS}`);
      return call('cluster access old');
    });
    await fillWithEtcdctl(etcdctlFor(access), false);
    const data = await contentsOf(access, false);
    const keys = join(folder, 'old.keys');
    for (const [synod, line] of [
      [new Synod(first.script, first.folder), `cluster export-keys old --out ${keys} --passphrase-stdin`],
      [new Synod(lightCommand, folder), `cluster import-keys ${keys} --passphrase-stdin`],
    ] as const)
      expect(await synod.start(line.split(' '), 'a passphrase for this test\n').ended).toMatchObject({ exitCode: 0 });

    const [ca = '', certificate = '', key = ''] = ['ca', 'cert', 'key'].map((name) =>
      read(filledIn(`{tls.${name}}`, beside)),
    );
    const clients = [0, 1, 2].map(
      (at) => new KvClient(new URL(filledIn(`{endpoints.${at}}`, beside)).host, ca, { certificate, key }),
    );
    const patient = clients.map((client) => ({
      put: (name: string, value: string) => client.put(name, value, DEADLINE_MS),
    }));
    const writer = new DemoWriter(patient, { pauseMs: 100 }).start(3);
    const [oldNodes, besideNodes] = [nodesOnHosts(labRoot, 'old'), nodesOnHosts(labRoot, 'beside')];
    const launches = () => oldNodes.map(({ launch }) => read(launch)).join();
    const oldLaunches = launches();
    let hasChangedUnderNode = false;
    const monitor = setInterval(() => {
      hasChangedUnderNode ||= launches() !== oldLaunches && oldNodes.some(({ pid }) => isRunning(pid));
    }, 20);
    onTestFinished(async () => {
      clearInterval(monitor);
      await writer.stop();
      for (const client of clients) client.close();
    });

    await withConsole(lightCommand, folder, async (call) => {
      await call('cluster adopt --host host-1 --cluster old --yes');
      await expectOnlyUpgradeOffered(call, 'old');
      await call('status beside --exit-code');
    });
    expect(oldNodes.map(({ pid }) => isRunning(pid))).toEqual([true, true, true]);

    for (const step of ['Upload', 'Stop node', 'Configuration', 'Start node']) {
      const words = ['--state', join(folder, 'state'), '--json', 'cluster', 'apply', 'old', '--accept-outage'];
      const killed = startSynod(words, { HOME: folder }, lightCommand);
      killed.process.stderr?.on('data', () => killed.said().includes(step) && killed.process.kill('SIGKILL'));
      await killed.exited;
      expect(killed.process.signalCode, killed.said()).toBe('SIGKILL');
      if (step !== 'Stop node') continue;
      await withConsole(lightCommand, folder, async (call) => {
        await expectOnlyUpgradeOffered(call, 'old');
        await call('status beside --exit-code');
      });
    }

    await withConsole(lightCommand, folder, async (call) => {
      expect(await call('cluster apply old --accept-outage')).toMatchObject({ operation: { state: 'succeeded' } });
      await call('cluster plan old');
      await call('status beside --exit-code');
      await call('kv put config/limits 1 --cluster beside');
    });
    expect(await contentsOf(access, false)).toEqual(data);
    expect(launches()).not.toBe(oldLaunches);
    expect(hasChangedUnderNode).toBe(false);

    await writer.progress(10, DEADLINE_MS);
    await writer.stop();
    expect(writer.unknownOutcomes).toBe(0);
    expect(nodesOnHosts(labRoot, 'beside')).toEqual(besideNodes);
    const found = await clients[0]!.all();
    expect([...writer.acknowledged].filter(([name, value]) => found.get(name) !== value)).toEqual([]);
  },
);
