/** The releases that core/released-state.test.ts leaves out. */
import { expect, test } from 'vitest';
import { hasReleased } from '../../fixtures/released-bundle.ts';
import { type Call, upgradeFrom, WITH_CLIENT_LIMIT } from '../../system/cli/upgrade-from.ts';

test.runIf(hasReleased()).for([
  ['0.1.1', {}],
  ['0.2.0', {}],
  ['0.2.1', {}],
  ['0.3.0', { afterUpgrade: beginRecording }],
  ['0.4.0', {}],
  ['0.5.0', WITH_CLIENT_LIMIT],
  ['0.6.0', WITH_CLIENT_LIMIT],
  ['0.7.0', WITH_CLIENT_LIMIT],
] as const)('an upgrade from %s keeps all state, and replaces all nodes', { timeout: 300_000 }, ([version, extra]) =>
  upgradeFrom(version, extra),
);

async function beginRecording(call: Call): Promise<void> {
  await call('cluster configure shop --record-changes on');
  expect(await call('cluster apply shop --yes')).toMatchObject({ operation: { state: 'succeeded' } });
  await call('kv del config/set-aside --yes --why upgraded');
  expect(await call('kv versions config/set-aside')).toMatchObject({
    versions: [{ stamp: { author: { kind: 'console', why: 'upgraded' } } }, { stamp: null }],
  });
  // The earlier release's file does not name the setting, and leaves it on.
  await call('cluster plan --file written.yaml');
}
