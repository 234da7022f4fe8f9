import { expect, it } from 'vitest';
import type { FaultView } from '../../../contract/model/model.ts';
import type { FaultAccess } from '../../changes/actions/fault-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { ExternalHealDetector } from './foreign-heals.ts';

const HEALED = {
  nowMs: 5000,
  pid: 7,
  faults: [{ faultId: 'other' }],
  isComplete: true,
  disables: 'votes',
  released: 'b',
};

it.each([
  ['was healed', {}, 'the cut'],
  ['kept the node down, which runs again', { pid: 8, disables: 'process' }, 'the cut'],
  ['has expired', { nowMs: 59_000 }, null],
  ['died with its process', { pid: 8 }, null],
  ['is still held, whatever the ledger says', { faults: [{ faultId: 'f' }] }, null],
  ['cannot be listed by its paused node', { isComplete: false }, null],
  ['the drill ends while the node is asked', { released: 'a' }, null],
])('a chaos drill tells whether someone else ended a fault that %s', async (_, change, found) => {
  const { nowMs, disables, released, ...answer } = { ...HEALED, ...change };
  const nodes = [{ nodeId: 'a', state: 'healed' }];
  const fault = { faultId: 'f', title: 'the cut', injectedAtUnixMs: 0, disables, nodes } as FaultView;
  const before = { members: [{ nodeId: 'a', sample: { pid: 7 } }] } as unknown as ClusterStatus;
  const port = { clock: () => nowMs, ledger: { get: () => fault }, agents: { call: async () => answer } };
  const heals = new ExternalHealDetector(port as unknown as FaultAccess, () => before);
  heals.follow(fault, { before, ttlMs: 60_000 });
  const checking = heals.poll();
  heals.release([released]);
  await checking;
  expect(heals.found).toBe(found);
});
