/** A successor turns encryption on, and its frozen source still has the old settings. */
import { globSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { Site } from '../runbooks/site.ts';

test('a cluster that its standby has replaced archives its last writes, and nothing unencrypted once the standby encrypts its backups', {
  timeout: 400_000,
}, async (t) => {
  const site = new Site(['db1', 'db4']);
  t.onTestFinished(() => site.close());
  await site.openPlain();
  const synod = async (line: string) => (await site.succeeds(`synod ${line}`)).replaceAll(/\s+/g, ' ');
  const share = join(site.dir, 'share');
  mkdirSync(share, { mode: 0o777 });
  await synod('cluster create orders --hosts db1');
  await synod(`backup configure orders --to ${share}`);
  await synod('standby create second --hosts db4 --of orders --yes');
  await synod('kv put last write --cluster orders');
  await synod('standby promote second --confirm second');
  const recipient = await identityToRecipient(await generateX25519Identity());
  await synod(`backup configure second --encrypt-to ${recipient} --yes`);

  const clusterId = globSync('orders.*.backup', { cwd: share })[0]?.split('.')[1];
  const ofFormerSource = () => globSync(['orders.*', `${clusterId}.log/**`], { cwd: share }).toSorted();
  const before = ofFormerSource();
  await expect(synod('backup test orders')).rejects.toThrow(/encryption\s+keys\s+of\s+its\s+successor/);
  expect(await synod('cluster destroy orders --confirm orders')).toContain('has every write');
  expect(before).not.toEqual([]);
  expect(ofFormerSource()).toEqual(before);
});
