import { expect, it } from 'vitest';
import { assertRightHistory } from '../../fixtures/crash/history-check.ts';
import type { KeyValueOperation } from '../../fixtures/crash/recorded-client.ts';

function put(calledAt: number, revision: number): KeyValueOperation {
  const input = { kind: 'put', key: 'k', value: `v${revision}` } as const;
  return { client: 1, input, calledAt, returned: { at: calledAt + 1, output: { kind: 'put', revision } } };
}

function get(calledAt: number, modRevision: number): KeyValueOperation {
  const output = { kind: 'get', found: { value: `v${modRevision}`, modRevision } } as const;
  return { client: 2, input: { kind: 'get', key: 'k' }, calledAt, returned: { at: calledAt + 1, output } };
}

const history = [put(10, 2), get(20, 2), put(30, 3), get(40, 3)];
const event = { calledAt: 0, returnedAt: 50, revision: 4, isWrite: false };
const readAt = (calledAt: number) => ({ calledAt, returnedAt: 60, revision: 3, isWrite: false });

it('the consistency checker accepts a read of an older value that began before a watcher received a newer event', () => {
  expect(() => assertRightHistory({ history, revisions: [event, readAt(49)] })).not.toThrow();
});

it('the consistency checker rejects a read that misses an event which a watcher had already received', () => {
  expect(() => assertRightHistory({ history, revisions: [event, readAt(51)] })).toThrow('outdated revision');
});

it('the consistency checker rejects a stale read as not linearizable', () => {
  expect(() => assertRightHistory({ history: [...history, get(50, 2)], revisions: [event] })).toThrow(
    'not linearizable',
  );
});
