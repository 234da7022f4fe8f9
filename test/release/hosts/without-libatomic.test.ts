/** The real runtimes of two releases, on hosts that have no libatomic. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { DemoTlsFiles } from '../../../electron/cli/demo/endpoints.ts';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { HOST_RUNTIME_VERSION } from '../../../electron/engine/state/computer/host-runtime.ts';
import { builtCommand } from '../../fixtures/built.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { hasReleased, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { until } from '../../fixtures/until.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { withConsole } from '../../system/cli/upgrade-from.ts';

const PATIENCE_MS = 120_000;
/** For each node: its executable, the libraries that could have the function, and a library path if it has one. */
const LOADED = `for pid in $(pgrep -f '[s]ynod-node.cjs run'); do readlink /proc/$pid/exe
  grep -oE 'node.parts.so|libatomic' /proc/$pid/maps | sort -u; tr '\\0' '\\n' </proc/$pid/environ | grep ^LD_; done; true`;

// `plain` has no sudo, so cron and the supervisor start its nodes.
test.runIf(hasReleased() && labObstacle() === null).for([
  ['system', 'ops'],
  ['home', 'plain'],
] as const)(
  'without libatomic, a cluster in %s mode survives an upgrade, a power cut and a downgrade',
  { timeout: 900_000 },
  async ([place, user]) => {
    const folder = mkdtempSync(join(tmpdir(), 'sy-la-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const released = releasedCommand(PREVIOUS_RELEASE);
    await using lab = await startLab({ hosts: 3 });
    const onHosts = (command: string) => Promise.all(lab.hosts.map(async (host) => (await host.root(command)).trim()));
    const expectNodesOn = async (runtime: string) =>
      expect(await onHosts(LOADED)).toEqual(Array(3).fill(expect.stringMatching(`^/\\S+/runtime/${runtime}$`)));
    expect(await onHosts("find /usr -name 'libatomic*'")).toEqual(['', '', '']);

    const { endpoints, tls } = await withConsole(released, folder, async (call) => {
      for (const { number, address, sshPort, keyPath, fingerprints } of lab.hosts) {
        const login = `--user ${user} --key ${keyPath} --fingerprint ${fingerprints[0]}`;
        await call(`host add db${number} --address ${address} --port ${sshPort} ${login}`);
      }
      await call(`cluster create orders --hosts db1,db2,db3 --place ${place} --yes`);
      return (await call('cluster access orders')) as { endpoints: string[]; tls: DemoTlsFiles };
    });
    const [ca = '', certificate = '', key = ''] = [tls.ca, tls.cert, tls.key].map((path) => readFileSync(path, 'utf8'));
    const connect = (endpoint: string) => new KvClient(endpoint.replace('https://', ''), ca, { certificate, key });

    /** Afterwards, each node must have every acknowledged write. */
    const underLoad = async (work: () => Promise<unknown>) => {
      const clients = endpoints.map(connect);
      const writer = new DemoWriter(clients, { pauseMs: 100 }).start(3);
      try {
        await writer.progress(20, PATIENCE_MS);
        await work();
      } finally {
        await writer.stop();
        for (const client of clients) client.close();
      }
      for (const endpoint of endpoints) {
        const read = async () => {
          const client = connect(endpoint);
          // The node has then applied all earlier writes.
          return client
            .put('end', '', 5000)
            .then(() => client.all())
            .finally(() => client.close());
        };
        const found = await until(`the keys of ${endpoint}`, read, PATIENCE_MS);
        expect([...writer.acknowledged].filter(([name, value]) => found.get(name) !== value)).toEqual([]);
      }
    };
    const apply = (script: string, consent: string) =>
      withConsole(script, folder, async (call) => {
        await call(`cluster apply orders ${consent}`);
        // Exit code 0 says that there is nothing left to do.
        await call('cluster plan orders');
      });

    await underLoad(() => apply(builtCommand, '--yes'));
    await expectNodesOn(`node-${HOST_RUNTIME_VERSION}/node\nnode.parts.so`);
    await underLoad(async () => {
      await Promise.all(lab.hosts.map((host) => host.cut()));
      await Promise.all(lab.hosts.map((host) => host.boot()));
    });
    await expectNodesOn(`node-${HOST_RUNTIME_VERSION}/node\nnode.parts.so`);
    await underLoad(() => apply(released, '--yes --allow-downgrade'));
    await expectNodesOn('node-24.24.0/node');

    await withConsole(released, folder, (call) => call('cluster destroy orders --confirm orders --yes'));
    expect(await onHosts("find /opt /home -path '*synod*'")).toEqual(['', '', '']);
  },
);
