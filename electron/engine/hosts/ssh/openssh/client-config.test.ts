import { expect, it } from 'vitest';
import { openSshConfigText } from './client-config.ts';

it('a direct login disables both ProxyJump and ProxyCommand, which are independent since OpenSSH 10.3', () => {
  const config = openSshConfigText(
    { address: '192.0.2.11', port: 22, user: 'ops', auth: [] },
    { knownHostsPaths: [], connectTimeoutMs: 1000, keepaliveIntervalMs: 1000 },
  );
  expect(config.split('\n')).toEqual(expect.arrayContaining([' ProxyJump none', ' ProxyCommand none']));
});
