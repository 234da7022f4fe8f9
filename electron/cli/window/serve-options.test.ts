import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readServeOptions } from './serve-options.ts';

it.each(['utf8', 'utf16le'] as const)('`serve` reads an OIDC secret file with a BOM in %s', async (encoding) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'synod-serve-'));
  const oidcClientSecretFile = join(folder.path, 'secret');
  writeFileSync(oidcClientSecretFile, '\ufeffthe secret\r\n', encoding);
  const flags = { port: 1, url: 'https://synod.test', oidcIssuer: 'https://login.test', oidcClientId: 'synod' };
  expect((await readServeOptions({ ...flags, oidcClientSecretFile })).sso?.clientSecret).toBe('the secret');
});
