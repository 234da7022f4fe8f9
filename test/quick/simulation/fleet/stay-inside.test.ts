import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { stayInside } from '../../../simulation/fleet/stay-inside.ts';

test('the simulation blocks and reports any attempt to open a real connection or start a real program', async () => {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const own = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const attempts: Error[] = [];
  stayInside((error) => attempts.push(error));
  expect(() => connect(own)).toThrow('a real connection');
  expect(() => connectTls(own)).toThrow('a real connection');
  expect(() => spawn(process.execPath, ['--version'])).toThrow('a real program');
  expect(attempts).toHaveLength(3);
});
