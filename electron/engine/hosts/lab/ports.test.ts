import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { type LabNetwork, labNetworkOf, reserveLabNetwork } from './ports.ts';

async function reserve(candidates?: string[]): Promise<LabNetwork> {
  const network = await reserveLabNetwork(candidates);
  onTestFinished(() => network.release());
  return network;
}

const firstAddressOf = (network: LabNetwork) => network.addressOf(1).replace(/\d+$/, '1');

it('a new lab (simulated hosts on this machine) avoids the loopback addresses of another lab that is being created or is running', async () => {
  const [starting, up, free] = [await reserve(), await reserve(), await reserve()];
  const host = createServer().listen(0, up.addressOf(2));
  onTestFinished(() => void host.close());
  await once(host, 'listening');
  up.release();
  free.release();
  const chosen = await reserve([starting, up, free].map(firstAddressOf));
  expect(chosen.addressOf(1)).toBe(free.addressOf(1));
});

it('a lab (simulated hosts on this machine) gives all its hosts 127.0.0.1 if no other loopback network is free', async () => {
  expect((await reserve([])).addressOf(3)).toBe('127.0.0.1');
});

it('a lab (simulated hosts on this machine) from an earlier release gives new hosts addresses in the loopback network that it already uses', () => {
  expect(labNetworkOf('127.0.0.11').addressOf(4)).toBe('127.0.0.14');
});
