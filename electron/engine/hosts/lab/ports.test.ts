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

it('passes over the network of a lab that is being created, and of one that is up', async () => {
  const [starting, up, free] = [await reserve(), await reserve(), await reserve()];
  const host = createServer().listen(0, up.addressOf(2));
  onTestFinished(() => void host.close());
  await once(host, 'listening');
  up.release();
  free.release();
  const chosen = await reserve([starting, up, free].map(firstAddressOf));
  expect(chosen.addressOf(1)).toBe(free.addressOf(1));
});

it('gives all hosts one address if no network can be had', async () => {
  expect((await reserve([])).addressOf(3)).toBe('127.0.0.1');
});

it("lets an earlier release's lab grow in its network", () => {
  expect(labNetworkOf('127.0.0.11').addressOf(4)).toBe('127.0.0.14');
});
