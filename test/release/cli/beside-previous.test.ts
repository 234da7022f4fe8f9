/** A console of the previous release shares a cluster with one of this release. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { copyWithSmallRuntime, lightCommand } from '../../fixtures/light.ts';
import { hasReleased, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { Synod } from '../../fixtures/released/synod.ts';

interface Lab {
  readonly user: string;
  readonly clientKeyPath: string;
  readonly hosts: readonly { name: string; address: string; sshPort: number; hostKeyFingerprint: string }[];
}

function consoleIn(folder: string, script: string) {
  mkdirSync(folder);
  const synod = new Synod(script, folder);
  return async (line: string, { code = 0, stdin = '' } = {}) => {
    const { exitCode, stdout, stderr } = await synod.start(line.split(' '), stdin).ended;
    expect(exitCode, `${line}: ${stdout}${stderr}`).toBe(code);
    return stdout + stderr;
  };
}

describe.skipIf(!hasReleased())('an older console (skipped: where this copy of the repository lacks it)', () => {
  const place = mkdtempSync(join(tmpdir(), 'sy-prev-'));
  const today = consoleIn(join(place, 'a'), lightCommand);
  let previous: typeof today;

  beforeAll(async () => {
    const dist = join(releasedCommand(PREVIOUS_RELEASE), '../..');
    previous = consoleIn(join(place, 'b'), copyWithSmallRuntime(dist, join(place, 'previous')));
    await today('lab up --hosts 3');
    const lab = JSON.parse(readFileSync(join(labRootFor(join(place, 'a/state')), 'lab.json'), 'utf8')) as Lab;
    for (const { name, address, sshPort, hostKeyFingerprint } of lab.hosts)
      await previous(
        `host add ${name} --address ${address} --port ${sshPort} --user ${lab.user} --key ${lab.clientKeyPath} --fingerprint ${hostKeyFingerprint}`,
      );
    await previous('cluster create orders --hosts host-1,host-2,host-3');
    await previous('kv put kept yes');
    const [keys, stdin] = [join(place, 'orders.keys'), 'a passphrase for this test\n'];
    await previous(`cluster export-keys orders --out ${keys} --passphrase-stdin`, { stdin });
    await today(`cluster import-keys ${keys} --passphrase-stdin`, { stdin });
    await today('cluster adopt --host host-1 --yes');
  }, 400_000);

  afterAll(async () => {
    await today('lab down --yes');
    rmSync(place, { recursive: true });
  }, 60_000);

  test('makes an alert change that the current console picks up', { timeout: 120_000 }, async () => {
    await previous('alert silence orders --for 20d');
    expect(await today('--json alert list orders')).toContain('untilUnixMs');
  });

  test('sees an upgrade by the current one, and downgrades only if asked', { timeout: 300_000 }, async () => {
    await today('alert silence orders --end');
    await today('cluster apply orders --yes');
    expect(await previous('cluster apply orders --yes', { code: 64 })).toContain('--allow-downgrade');
    expect(await previous('--json alert list orders')).not.toContain('untilUnixMs');
    await previous('status orders --exit-code');
  });

  test('stops and starts nodes, and changes alerts, without harm', { timeout: 300_000 }, async () => {
    await previous('node stop node-1 --yes');
    await previous('node start node-1');
    await previous('alert silence orders --for 1h');
    expect(await today('--json alert list orders')).toContain('untilUnixMs');
    await today('cluster plan orders');
    expect(await today('kv get kept')).toContain('yes');
  });

  test('destroys the cluster, and the current one can then remove it', { timeout: 300_000 }, async () => {
    await previous('cluster destroy orders --confirm orders');
    expect(globSync(join(labRootFor(join(place, 'a/state')), 'host-*/.synod'))).toEqual([]);
    await today('cluster destroy orders --confirm orders');
  });
});
