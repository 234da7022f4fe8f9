import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import { FairSharing } from './fair-sharing.ts';
import type { Call, UnaryMethod } from './grpc-server.ts';
import type { NodePort } from './port.ts';

const PUT = '/etcdserverpb.KV/Put';
/** Takes 64 seats. */
const LARGE = new Uint8Array(1024 * 1024 - 1);
/** The first request beyond the limit passes as that of a light client. */
const BYPASS = 1;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A put stays in `running` until the test finishes it. */
function node() {
  const sharing = new FairSharing({ status: () => ({ believedLeader: 1 }) } as NodePort, () => {});
  const running: (() => void)[] = [];
  const method: UnaryMethod = () => new Promise((resolve) => running.push(() => resolve(new Uint8Array())));
  const { methods } = sharing.wrap({ methods: new Map([[PUT, method]]), streams: new Map(), conversations: new Map() });
  const put = (certificate: string, count: number) => {
    const who = { key: certificate, client: { address: '10.0.0.1', certificate, user: null } };
    const call = { timeoutMs: 60_000, counted: { counts: true, who, startedAtMs: performance.now() } } as Call;
    for (let sent = 0; sent < count; sent++) void methods.get(PUT)?.(LARGE, call);
  };
  return { sharing, running, put };
}

test('a lone client has 48 MiB of writes in flight, divided among the nodes that it still uses', async () => {
  const { sharing, running, put } = node();
  for (const peer of [2, 3]) sharing.onPeerReport(peer, { active: ['shop'], inUse: [] });
  sharing.onPeerReport(4, { active: [], inUse: [] });
  put('shop', 100);
  const runningAfter = async (ms: number) => {
    await vi.advanceTimersByTimeAsync(ms);
    sharing.report();
    await vi.advanceTimersByTimeAsync(1);
    return running.length;
  };
  expect(await runningAfter(500)).toBe(16 + BYPASS);
  expect(await runningAfter(10_000)).toBe(48);
});

test.for([
  { tookMs: 200, admitted: 48 + BYPASS, active: ['shop'] },
  { tookMs: 300, admitted: 1, active: [CONSOLE_USER, 'shop'] },
])('after a console call of $tookMs ms, $admitted large puts run at once', async ({ tookMs, admitted, active }) => {
  const { sharing, running, put } = node();
  put(CONSOLE_USER, 1);
  await vi.advanceTimersByTimeAsync(tookMs);
  running.pop()?.();
  await vi.advanceTimersByTimeAsync(1000);
  put('shop', 100);
  expect(running).toHaveLength(admitted);
  expect(sharing.report().active).toEqual(active);
});
