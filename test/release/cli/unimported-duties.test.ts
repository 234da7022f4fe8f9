/** A console of 0.1.1 can adopt a cluster of 0.2.0, but does not import its alert settings. */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { hasReleased } from '../../fixtures/released-bundle.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { labOfRelease, lightRelease, withConsole } from '../../system/cli/upgrade-from.ts';

interface Lab {
  readonly user: string;
  readonly clientKeyPath: string;
  readonly hosts: readonly { name: string; address: string; sshPort: number; hostKeyFingerprint: string }[];
}

test.runIf(hasReleased())('editing alerts keeps settings stored only on the hosts', { timeout: 300_000 }, async () => {
  const creator = await labOfRelease('0.2.0', 1);
  await withConsole(creator.script, creator.folder, async (call) => {
    await call('cluster create orders --hosts host-1');
    await call('alert silence orders --for 1h');
  });

  const folder = join(creator.folder, 'b');
  mkdirSync(folder);
  const adopter = lightRelease('0.1.1', folder);
  const keys = join(folder, 'orders.keys');
  for (const [synod, line] of [
    [new Synod(creator.script, creator.folder), `cluster export-keys orders --out ${keys} --passphrase-stdin`],
    [new Synod(adopter, folder), `cluster import-keys ${keys} --passphrase-stdin`],
  ] as const)
    expect(await synod.start(line.split(' '), 'a passphrase for this test\n').ended).toMatchObject({ exitCode: 0 });
  const lab = JSON.parse(readFileSync(join(labRootFor(join(creator.folder, 'state')), 'lab.json'), 'utf8')) as Lab;
  await withConsole(adopter, folder, async (call) => {
    for (const { name, address, sshPort, hostKeyFingerprint } of lab.hosts)
      await call(
        `host add ${name} --address ${address} --port ${sshPort} --user ${lab.user} --key ${lab.clientKeyPath} --fingerprint ${hostKeyFingerprint}`,
      );
    await call('cluster adopt --host host-1 --yes');
  });

  await withConsole(lightCommand, folder, async (call) => {
    await call('cluster apply orders --accept-outage');
    await call('alert configure orders --after 30s');
    expect(await call('alert list orders')).toMatchObject({ silences: [{ host: null }] });
  });
});
