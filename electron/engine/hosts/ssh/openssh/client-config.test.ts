import { expect, it } from 'vitest';
import { openSshConfigText } from './client-config.ts';

it('cancels both kinds of proxy for a direct login, because since OpenSSH 10.3 one does not cancel the other', () => {
  const config = openSshConfigText(
    { address: '192.0.2.11', port: 22, user: 'ops', auth: [] },
    { knownHostsPaths: [], connectTimeoutMs: 1000, keepaliveIntervalMs: 1000 },
  );
  expect(config.split('\n')).toEqual(expect.arrayContaining([' ProxyJump none', ' ProxyCommand none']));
});
