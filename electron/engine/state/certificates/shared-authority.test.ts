import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ClusterTlsKeys } from './cluster-keys.ts';
import { authoritiesOf, takeAuthorities, takeKeysFromRelatives } from './shared-authority.ts';

/** The standby is adopted: it has the source's CA without the key. */
async function pairOfFolders() {
  const clustersDir = mkdtempSync(join(tmpdir(), 'sy-shared-'));
  onTestFinished(() => rmSync(clustersDir, { recursive: true }));
  const open = (clusterId: string) => new ClusterTlsKeys({ clustersDir, clusterId, clock: Date.now });
  const [source, standby, other] = [open('c-source01'), open('c-standby1'), open('c-another1')];
  await Promise.all([source.ensure(), other.ensure()]);
  mkdirSync(standby.dir);
  writeFileSync(join(standby.dir, 'ca.pem'), (await source.authorityHere()).certificates.join(''));
  return { source, standby, other };
}

test('a cluster imported without its CA key gets it from another cluster with the same CA, and keeps it when that one is destroyed', async () => {
  const { source, standby } = await pairOfFolders();
  const { pair } = await source.authorityHere();
  await takeKeysFromRelatives(standby);
  await source.remove();
  expect((await standby.authorityHere()).pair).toEqual(pair);
});

test("a client's certificate is listed for every cluster of its CA, also after its own cluster is destroyed", async () => {
  const { source, standby, other } = await pairOfFolders();
  await source.issueFor('app');
  const namesAt = async (keys: ClusterTlsKeys) => (await keys.issuedCertificates([])).map(({ name }) => name);
  expect([await namesAt(standby), await namesAt(other)]).toEqual([['app', 'operator'], ['operator']]);
  await source.remove();
  expect(await namesAt(standby)).toEqual(['app', 'operator']);
});

test("a standby cluster copies its primary's paused CA replacement, so that it can finish it after a promotion", async () => {
  const { source, standby } = await pairOfFolders();
  const paused = await source.rotation.advance(await source.beginRotation({ authority: 'new' }));
  await source.rotation.share(paused);
  const { signer, ...wanted } = await authoritiesOf(source);
  if (signer === null) throw new Error('the source has no key');
  await takeAuthorities(standby, { ...wanted, signer });
  expect(await authoritiesOf(standby)).toEqual({ ...wanted, signer });
  expect(await standby.clientsAuthority()).toEqual(await source.clientsAuthority());
  expect(await standby.rotation.current()).toMatchObject({ phase: 'handOut' });
});
