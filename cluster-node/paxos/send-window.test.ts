import { describe, expect, it } from 'vitest';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import { SendWindow } from './send-window.ts';

const LIMITS = { maxBatchBytes: 64 * 1024, heartbeatMs: 50 };

/** Fills the window and acknowledges all of it after `tookMs`; returns the bytes sent. */
function attempt(window: SendWindow, { fromMs, tookMs }: { fromMs: number; tookMs: number }): number {
  const bytes = window.roomBytes;
  const parcels = [window.send(bytes / 2, fromMs), window.send(bytes / 2, fromMs)];
  expect(window.roomBytes).toBe(0);
  for (const parcel of parcels) window.onAnswered(parcel, fromMs + tookMs);
  return bytes;
}

describe('the window that limits the unanswered bytes sent to a peer', () => {
  it('doubles up to its limit while answers are on time, and halves once for each group of late answers', () => {
    const window = new SendWindow(LIMITS);
    const sizes = [0, 1, 2, 3, 4, 5].map((at) => attempt(window, { fromMs: at * 1000, tookMs: 100 }) / 1024);
    expect(sizes).toEqual([16, 32, 64, 128, 256, 256]);
    const late = [6, 7, 8, 9, 10, 11].map((at) => attempt(window, { fromMs: at * 1000, tookMs: 101 }) / 1024);
    expect(late).toEqual([256, 128, 64, 32, 16, 16]);
  });

  it('keeps its size if it was barely used', () => {
    const window = new SendWindow(LIMITS);
    const before = window.roomBytes;
    window.onAnswered(window.send(100, 0), 1);
    window.onAnswered(window.send(100, 10), 900);
    expect(window.roomBytes).toBe(before);
  });
});

describe('a request that is forwarded to a stalled leader', () => {
  it('is proposed once, however often it is forwarded again', () => {
    const cluster = new DiskCluster([1, 2, 3]);
    cluster.run(1500);
    const leader = cluster.establish();
    const origin = leader === 1 ? 2 : 1;
    const decidedUpTo = cluster.status(leader).decidedUpTo;
    for (const member of [1, 2, 3]) cluster.hanging.add(member);
    for (const sequence of [1, 2, 3]) cluster.propose(origin, `value ${sequence}`, sequence);
    cluster.run(5000);
    expect(cluster.messagesOf(origin, 'forward').length).toBeGreaterThan(9);
    expect(cluster.status(cluster.leader()).undecidedSlots).toBe(3);
    expect(cluster.status(leader).decidedUpTo).toBe(decidedUpTo);
  });
});
