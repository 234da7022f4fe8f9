import { expect, it, onTestFinished, vi } from 'vitest';
import { NodeBackupVerification } from './node-verification.ts';

it('a node checks the configured backup destination, and marks an unreadable one as a lasting problem after two minutes', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const unavailable = (): never => {
    throw new Error('the share is gone');
  };
  const verification = new NodeBackupVerification({
    self: { memberSlot: 1, name: 'node-1' },
    history: { generationId: 'c-test0001', log: unavailable, catchUp: unavailable, find: unavailable },
    prepare: unavailable,
    leads: () => true,
    isOnlyMember: () => true,
    peers: () => [],
    tell: () => undefined,
    onFailure: () => undefined,
  });
  const problemAfter = async (ms: number) => {
    verification.tick();
    await vi.advanceTimersByTimeAsync(ms);
    return verification.verifier?.report().problem;
  };
  verification.follow({ store: { kind: 'folder', path: '/mnt' } });
  verification.verifier?.onWritten({ slot: 1, revision: 1, untilUnixMs: Date.now() });
  expect(await problemAfter(1000)).toMatchObject({ kind: 'unreadable', isLasting: false });
  expect(await problemAfter(120_000)).toMatchObject({ kind: 'unreadable', isLasting: true });
});
