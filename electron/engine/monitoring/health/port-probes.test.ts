import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { devNull } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { LiveFleetContext } from '../live/context.ts';
import { PortProbes } from './port-probes.ts';
import { backgroundForTest } from '../../state/operations/background-under-test.ts';

it.for([
  { roundTripMs: 0, isBlamed: true },
  { roundTripMs: 900, isBlamed: false },
])('a mute client port counts as down at $roundTripMs ms SSH lag: $isBlamed', async ({ roundTripMs, isBlamed }) => {
  const silent = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const { port: clientPort } = silent.address() as AddressInfo;
  const member = { memberSlot: 1, nodeId: 'n-test0001', hostId: 'h-test0001', address: '127.0.0.1', clientPort };
  const documents = new Map<string, unknown>([['watchedPorts', [`n-test0001 127.0.0.1:${clientPort}`]]]);
  const parts = {
    clock: () => 0,
    background: backgroundForTest(),
    store: {
      listClusters: () => [{ clusterId: 'c' }],
      getCluster: () => ({ electionTimeoutMs: 300 }),
      listMembers: () => [member],
      getMember: () => member,
      getDocument: (kind: string) => documents.get(kind),
      putDocument: (kind: string, _id: string, value: unknown) => documents.set(kind, value),
    },
    observations: { node: () => ({ observedAtUnixMs: 0, sample: { believedLeader: 1 } }) },
    keysOf: () => ({ access: () => ({ ca: devNull, cert: devNull, key: devNull }) }),
    agents: { call: () => new Promise((resolve) => setTimeout(resolve, roundTripMs)) },
  };
  vi.useFakeTimers();
  const context = parts as unknown as LiveFleetContext;
  const probes = new PortProbes(context, () => context.store.listClusters());
  onTestFinished(async () => {
    await parts.background.stop();
    silent.close();
    vi.useRealTimers();
  });
  await vi.advanceTimersByTimeAsync(30_000);
  expect(probes.paths('c')).toHaveLength(1);
  expect(documents.has('brokenPaths')).toBe(isBlamed);
});
