/**
 * The command line restores a moment from the encrypted log that a real node has sent to a folder. The branches are in
 * test/simulation/fleet/stories/moment.ts, and the long trial is `npm run bench -- moments`.
 */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, it, onTestFinished } from 'vitest';
import { restorableSchema } from '../../cluster-node/contract/periods.ts';
import { until } from '../fixtures/until.ts';
import { commandsIn, isBuilt } from './synod.ts';

it.skipIf(!isBuilt)('restores the time before a wrong write in place', { timeout: 400_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-moment-'));
  const [store, key] = [join(folder, 'store'), join(folder, 'key')];
  const { run, close } = commandsIn(folder);
  onTestFinished(async () => {
    await run('lab', 'down', '--confirm', 'lab');
    close();
    rmSync(folder, { recursive: true });
  });
  const synod = async (line: string, exitCode = 0) => {
    const answer = await run(...line.split(' '));
    expect(answer.code, answer.said + JSON.stringify(answer.result)).toBe(exitCode);
    return answer;
  };
  const identity = await generateX25519Identity();
  writeFileSync(key, identity);
  mkdirSync(store);
  await synod('lab up --hosts 1');
  await synod('cluster create orders --hosts host-1');
  await synod(`backup configure orders --to ${store} --encrypt-to ${await identityToRecipient(identity)}`);
  await synod('backup test orders');
  const first = (await synod('kv put colour blue')).result['revision'];
  const good = new Date().toISOString();
  const wrong = Number((await synod(`kv put colour red --seen ${String(first)}`)).result['revision']);
  const isSent = async () => {
    const { periods } = restorableSchema.parse((await synod(`backup list --from ${store}`)).result);
    return periods.some(({ to }) => to.revision >= wrong);
  };
  await until('the piece with both writes', isSent, 180_000);

  const restore = 'cluster restore --into orders';
  expect((await synod(`${restore} --at ${good}`, 1)).result).toMatchObject({ error: { kind: 'identityNeeded' } });
  expect((await synod(`${restore} --identity ${key} --revision 1000`, 1)).result).toMatchObject({
    error: { kind: 'noSuchMoment', nextStep: expect.stringContaining(`--revision ${wrong}`) },
  });
  expect((await synod(`${restore} --identity ${key} --at ${good} --confirm orders`)).result).toMatchObject({
    preview: { backup: { revision: first }, keys: { changed: 1 } },
  });
  expect((await synod('kv get colour')).result).toMatchObject({ found: { value: btoa('blue') } });
  expect(readdirSync(join(folder, 'state'))).not.toContain('fetched');
});
