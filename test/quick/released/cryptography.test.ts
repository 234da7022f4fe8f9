/**
 * What 0.8.0 wrote with age-encryption 0.3.1 and @peculiar/x509 2.2.0. The builds of releases in other tests use today's
 * libraries, so they cannot show this. The keys were made for this test.
 */
import { X509Certificate } from 'node:crypto';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { decryptAgeFile } from '../../../electron/engine/backups/age.ts';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import keys from '../../fixtures/released/stored/4997cc13a-keys.json' with { type: 'json' };

const backup = join(import.meta.dirname, '../../fixtures/released/stored/4997cc13a-scheduled.backup');

test.for(['x25519', 'postQuantum'] as const)('a backup of release 0.8.0 decrypts with its %s key', async (kind) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sy-released-age-'));
  const to = join(folder.path, 'plain');
  await decryptAgeFile({ path: `${backup}.age`, name: 'the backup' }, { identity: keys.age[kind], to });
  expect(readFileSync(to)).toEqual(readFileSync(backup));
});

test('a cluster CA that 0.8.0 created still issues valid certificates', async () => {
  const { certificate } = await issueCertificate(keys.authority, operatorLeafRequest(), Date.UTC(2028, 0, 1));
  const [leaf, authority] = [new X509Certificate(certificate), new X509Certificate(keys.authority.certificate)];
  expect(leaf.checkIssued(authority)).toBe(true);
  expect(leaf.verify(authority.publicKey)).toBe(true);
});
