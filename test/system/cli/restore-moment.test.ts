/**
 * A point-in-time restore from an encrypted archive that 0.4.0 has begun and this version has continued. The branches are in
 * test/system/simulation/core/stories/moment.ts, and the long trial is `npm run test:long -- moments`.
 */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, it, onTestFinished } from 'vitest';
import { restorableRangesSchema } from '../../../cluster-node/shared/contract/services/periods.ts';
import { copyWithSmallRuntime } from '../../fixtures/light.ts';
import { COMMIT_OF, releasedCommand } from '../../fixtures/released-bundle.ts';
import { until } from '../../fixtures/until.ts';
import { commandsIn, isBuilt } from '../../fixtures/cli/synod.ts';

it.skipIf(!isBuilt)('a point-in-time restore undoes a wrong write', { timeout: 400_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-moment-'));
  const [store, key] = [join(folder, 'store'), join(folder, 'key')];
  const released = copyWithSmallRuntime(join(releasedCommand(COMMIT_OF['0.4.0']), '../..'), join(folder, 'dist'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  const [earlier, today] = [commandsIn(folder, released), commandsIn(folder)];
  onTestFinished(async () => {
    await today.run('lab', 'down', '--confirm', 'lab');
    earlier.close();
    today.close();
    rmSync(folder, { recursive: true });
  });
  const callsOf =
    ({ run }: typeof today) =>
    async (line: string, exitCode = 0) => {
      const answer = await run(...line.split(' '));
      expect(answer.code, answer.said + JSON.stringify(answer.result)).toBe(exitCode);
      return answer;
    };
  const [oldSynod, synod] = [callsOf(earlier), callsOf(today)];
  const archived = (revision: number, list: typeof synod) => {
    const isArchived = async () => {
      const { periods } = restorableRangesSchema.parse((await list(`backup list --from ${store}`)).result);
      return periods.some(({ to }) => to.revision >= revision);
    };
    return until(`revision ${revision} in the archive`, isArchived, 180_000);
  };
  const identity = await generateX25519Identity();
  writeFileSync(key, identity);
  mkdirSync(store);
  await oldSynod('lab up --hosts 1');
  await oldSynod('cluster create orders --hosts host-1');
  await oldSynod(`backup configure orders --to ${store} --encrypt-to ${await identityToRecipient(identity)}`);
  await oldSynod('backup test orders');
  const old = Number((await oldSynod('kv put shape round')).result['revision']);
  await archived(old, oldSynod);
  await synod('cluster apply orders --accept-outage');
  const first = (await synod('kv put colour blue')).result['revision'];
  const good = new Date().toISOString();
  const wrong = Number((await synod(`kv put colour red --seen ${String(first)}`)).result['revision']);
  await archived(wrong, synod);

  for (const source of ['--cluster orders', store])
    expect((await synod(`backup verify ${source} --identity ${key}`)).result).toMatchObject({
      rehearsal: { revision: wrong, keys: 2, problems: [] },
    });
  expect((await synod('backup verify --cluster orders', 1)).result).toMatchObject({
    error: { kind: 'identityNeeded' },
  });
  expect((await synod('backup list orders')).result).toMatchObject({
    rehearsals: { succeeded: { revision: wrong }, failed: null },
  });

  const restore = 'cluster restore --into orders';
  expect((await synod(`${restore} --at ${good}`, 1)).result).toMatchObject({ error: { kind: 'identityNeeded' } });
  expect((await synod(`${restore} --identity ${key} --revision 1000`, 1)).result).toMatchObject({
    error: { kind: 'noSuchMoment', nextStep: expect.stringContaining(`--revision ${wrong}`) },
  });
  expect((await today.run(...`${restore} --identity ${key} --revision ${old}`.split(' '))).result).toMatchObject({
    preview: { backup: { revision: old } },
  });
  const last = (await synod('kv put size large')).result['revision'];
  expect((await synod(`${restore} --identity ${key} --at ${good} --confirm orders`)).result).toMatchObject({
    preview: { backup: { revision: first }, keys: { changed: 1 } },
  });
  const { periods } = restorableRangesSchema.parse((await synod(`backup list --from ${store}`)).result);
  expect(
    periods.map(({ to }) => to.revision),
    'the tail of the replaced log is archived',
  ).toContain(last);
  expect((await synod('kv get colour')).result).toMatchObject({ found: { value: btoa('blue') } });
  expect((await synod('kv get shape')).result).toMatchObject({ found: { value: btoa('round') } });
  expect(readdirSync(join(folder, 'state'))).not.toContain('fetched');
});
