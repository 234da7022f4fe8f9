import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { sh } from './basics/shell-command.ts';
import type { SshTarget } from './basics/target.ts';
import { SshPool } from './pool.ts';

it('the SSH pool opens no connection after it has ended', async () => {
  let connections = 0;
  const host = createServer((socket) => {
    connections += 1;
    socket.destroy();
  });
  await once(host.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void host.close());
  const { address, port } = host.address() as AddressInfo;
  const target: SshTarget = { address, port, user: 'ops', auth: [] };
  const pool = new SshPool({ knownHostsPaths: [] });
  const held = pool.known(target);
  await held.connect().catch(() => {});
  expect(connections).toBe(1);

  pool.end();
  await expect(held.channel(sh`:`)).rejects.toMatchObject({ kind: 'aborted' });
  await expect(pool.connection(target)).rejects.toMatchObject({ kind: 'aborted' });
  expect(connections).toBe(1);
});
