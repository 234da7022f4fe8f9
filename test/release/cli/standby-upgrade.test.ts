/** A source and its standby that the previous release has created. */
import { expect, test } from 'vitest';
import { lightCommand } from '../../fixtures/light.ts';
import { hasReleased, PREVIOUS_VERSION } from '../../fixtures/released-bundle.ts';
import { etcdctlFor, labOfRelease, VALUE, withConsole } from '../../system/cli/upgrade-from.ts';

test.runIf(hasReleased())(
  'a standby of the previous release is upgraded, promoted and downgraded, and its old primary stays read-only',
  { timeout: 400_000 },
  async () => {
    const { folder, script } = await labOfRelease(PREVIOUS_VERSION, 2);
    const east = await withConsole(script, folder, async (call) => {
      await call('cluster create east --hosts host-1');
      await call('standby create west --hosts host-2 --of east --yes');
      return etcdctlFor(await call('cluster access east'));
    });
    const west = await withConsole(lightCommand, folder, async (call) => {
      for (const name of ['west', 'east']) await call(`cluster apply ${name} --yes`);
      await east(`put kept ${VALUE}`);
      await call('standby promote west --confirm west');
      return etcdctlFor(await call('cluster access west'));
    });
    expect(await west('get kept --print-value-only')).toBe(VALUE);

    await withConsole(script, folder, async (call) => {
      await call('cluster apply west --yes --allow-downgrade');
      // That release ends every apply with a test write, which a frozen cluster refuses.
      expect(await call('cluster apply east --yes --allow-downgrade', 1)).toMatchObject({
        error: { kind: 'notServing', step: 'Write and read' },
      });
    });
    await west('put since downgrade');
    expect(await west('get kept --print-value-only')).toBe(VALUE);
    await expect(east('put lost 1 --command-timeout=3s')).rejects.toThrow('Error');
  },
);
