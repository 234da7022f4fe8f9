/** Clusters of old releases whose console was killed during a change. Following the advice must resolve each. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { hasReleased } from '../../fixtures/released-bundle.ts';
import { labOfRelease, lightRelease, VALUE, withConsole } from '../../system/cli/upgrade-from.ts';

const LONG = { timeout: 300_000 };
const found = { found: { value: btoa(VALUE) } };

async function killAt(step: string, line: string, { script, folder }: { script: string; folder: string }) {
  const killed = startSynod(['--state', join(folder, 'state'), '--json', ...line.split(' ')], { HOME: folder }, script);
  killed.process.stderr?.on('data', () => killed.said().includes(step) && killed.process.kill('SIGKILL'));
  await killed.exited;
  expect(killed.process.signalCode, killed.said()).toBe('SIGKILL');
}

test.runIf(hasReleased())('a half-done upgrade from 0.7.0 to 0.8.0 needs --accept-outage', LONG, async () => {
  const { folder, script } = await labOfRelease('0.7.0');
  await withConsole(script, folder, async (call) => {
    await call('cluster create orders --hosts host-1,host-2,host-3');
    await call(`kv put kept ${VALUE}`);
  });
  await killAt('Start node', 'cluster apply orders --yes', { script: lightRelease('0.8.0', folder), folder });
  await withConsole(lightCommand, folder, async (call) => {
    expect(await call('cluster plan orders', 2)).toMatchObject({ plan: { upgradesFrom: '0.7.0' } });
    await call('cluster apply orders --yes', 2);
    await call('cluster apply orders --accept-outage');
    expect(await call('kv get kept')).toMatchObject(found);
  });
});

test.runIf(hasReleased())('a restore interrupted in 0.2.0 needs 0.7.0, or destroying the cluster', LONG, async () => {
  const old = await labOfRelease('0.2.0', 2);
  const { folder } = old;
  const clusters = { orders: 'host-1', doomed: 'host-2' };
  await withConsole(old.script, folder, async (call) => {
    for (const [name, host] of Object.entries(clusters)) {
      await call(`cluster create ${name} --hosts ${host}`);
      await call(`kv put kept ${VALUE} --cluster ${name}`);
      await call(`cluster backup ${name} --to ${name}.backup`);
    }
  });
  for (const name of Object.keys(clusters))
    await killAt('Configuration', `cluster restore ${join(folder, `${name}.backup`)} --into ${name} --yes`, old);

  await withConsole(lightCommand, folder, async (call) => {
    const advice = expect.stringMatching(/a restore did not finish.*0\.7\.0, or destroy/);
    expect(await call('status orders')).toMatchObject({ clusters: [{ wayOut: { nextStep: advice } }] });
    expect(await call('cluster apply orders --accept-outage', 3)).toMatchObject({ error: { message: advice } });
    await call('cluster destroy doomed --confirm doomed');
  });
  expect(globSync(join(labRootFor(join(folder, 'state')), 'host-2/.synod'))).toEqual([]);
  await withConsole(lightRelease('0.7.0', folder), folder, (call) => call('cluster apply orders --yes'));
  await withConsole(lightCommand, folder, async (call) => {
    await call('cluster apply orders --accept-outage');
    expect(await call('kv get kept')).toMatchObject(found);
  });
});
