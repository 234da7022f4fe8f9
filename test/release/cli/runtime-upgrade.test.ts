/** Both releases ship their real runtimes here, which the other tests of upgrades leave out. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { DemoTlsFiles } from '../../../electron/cli/demo/endpoints.ts';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { HOST_RUNTIME_VERSION } from '../../../electron/engine/state/computer/host-runtime.ts';
import { builtCommand, root } from '../../fixtures/built.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { hasReleased, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { DEADLINE_MS } from '../../fixtures/until.ts';
import { withConsole } from '../../system/cli/upgrade-from.ts';

/** The versions that the nodes below `folder` run, found as SECURITY.md advises. */
function runtimesIn(folder: string): string[] {
  const [, advised = ''] =
    /^## The Node.js runtime[^#]*```sh\n(.*)/m.exec(readFileSync(join(root, 'SECURITY.md'), 'utf8')) ?? [];
  // Another test's node may end between the two commands.
  const paths = execFileSync('sh', ['-c', `${advised}; true`], { encoding: 'utf8' }).split('\n');
  return paths
    .filter((path) => path.startsWith(folder))
    .map((path) => {
      const version = execFileSync(path, ['--version'], { encoding: 'utf8' }).trim().slice(1);
      expect(path).toContain(version);
      return version;
    });
}

test.runIf(hasReleased())(
  "a cluster is upgraded from the previous release and downgraded under load, with each one's Node.js runtime",
  { timeout: 600_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sy-rt-'));
    const released = releasedCommand(PREVIOUS_RELEASE);
    onTestFinished(async () => {
      await new Synod(builtCommand, folder).start(['lab', 'down', '--yes']).ended;
      rmSync(folder, { recursive: true });
    }, 120_000);
    const { endpoints, tls } = await withConsole(released, folder, async (call) => {
      await call('lab up --hosts 3');
      await call('cluster create orders --hosts host-1,host-2,host-3');
      return (await call('cluster access orders')) as { endpoints: string[]; tls: DemoTlsFiles };
    });
    expect(runtimesIn(folder)).toEqual(Array(3).fill('24.24.0'));

    const read = (path: string) => readFileSync(path, 'utf8');
    const connect = () =>
      endpoints.map(
        (endpoint) =>
          new KvClient(endpoint.replace('https://', ''), read(tls.ca), {
            certificate: read(tls.cert),
            key: read(tls.key),
          }),
      );
    const clients = connect();
    const writer = new DemoWriter(clients, { pauseMs: 50 }).start(6);
    try {
      for (const [script, consent, runtime] of [
        [builtCommand, '--yes', HOST_RUNTIME_VERSION],
        [released, '--yes --allow-downgrade', '24.24.0'],
      ] as const) {
        await writer.progress(50, DEADLINE_MS);
        await withConsole(script, folder, async (call) => {
          expect(await call(`cluster apply orders ${consent}`)).toMatchObject({ operation: { state: 'succeeded' } });
          // Exit code 0 says that there is nothing left to do.
          await call('cluster plan orders');
        });
        expect(runtimesIn(folder)).toEqual(Array(3).fill(runtime));
      }
      await writer.progress(50, DEADLINE_MS);
    } finally {
      await writer.stop();
      for (const client of clients) client.close();
    }
    for (const client of connect()) {
      // The node has then applied all earlier writes.
      await client.put('end', '', DEADLINE_MS);
      const found = await client.all().finally(() => client.close());
      expect([...writer.acknowledged].filter(([key, value]) => found.get(key) !== value)).toEqual([]);
    }
  },
);
