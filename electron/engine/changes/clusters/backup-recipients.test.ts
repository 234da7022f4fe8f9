import { expect, it } from 'vitest';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { configuredRecipients, confirmedRecipients } from './backup-recipients.ts';

const clusterWith = (recipients: string[]) =>
  ({ clusterId: 'c-aaaaaaaa', name: 'orders', duties: { revision: 1, backups: { recipients } } }) as StoredCluster;

const consoleWith = ({ isReachable }: { isReachable: boolean }) =>
  ({
    store: { listMembers: () => [{ hostId: 'h-1' }], getDocument: () => null },
    nodes: { status: () => ({ members: [{ sample: null }] }) },
    hosts: { get: (hostId: string) => ({ hostId }) },
    port: { isReachable: () => isReachable, gather: () => Promise.reject(new Error('connection refused')) },
  }) as unknown as ProvisioningDeps;

it('an admin console that cannot reach any host to check the encryption settings refuses to take an unencrypted backup', async () => {
  await expect(confirmedRecipients(consoleWith({ isReachable: false }), clusterWith([]))).rejects.toMatchObject({
    failure: { kind: 'refused', message: expect.stringContaining('No host of orders responds') as string },
  });
});

it('an admin console that reaches no host encrypts a backup to the public keys that it has stored', async () => {
  expect(await confirmedRecipients(consoleWith({ isReachable: false }), clusterWith(['age1a']))).toEqual(['age1a']);
});

it('an admin console that reaches a host takes an unencrypted backup if no encryption key is set', async () => {
  expect(await confirmedRecipients(consoleWith({ isReachable: true }), clusterWith([]))).toEqual([]);
});

it('an admin console that reaches no host can still save a copy of a scheduled backup, without any encryption key', async () => {
  expect(await configuredRecipients(consoleWith({ isReachable: false }), clusterWith([]))).toEqual([]);
});
