import { expect, it } from 'vitest';
import type { ActionConsequence } from '../../electron/contract/changes/actions.ts';
import { confirmButtonOf } from './action-button.ts';

const stop = { run: 'Stop node-2', tone: 'plain' };
const cut = { run: 'Cut the links', tone: 'fault' };
const kill = { run: 'Kill node-2', tone: 'plain' };
const of = (words: object, after: boolean | null, changes: Partial<ActionConsequence> = {}) => {
  const consequence = {
    words,
    before: { writable: true },
    after: { writable: after },
    expectedUnavailabilityMs: null,
    ...changes,
  };
  const { run, variant } = confirmButtonOf(consequence as ActionConsequence, words === stop ? 'nodeStop' : 'nodeKill');
  return `${run} (${variant})`;
};

it("a dialog's confirm button is red and warns that writes will stop if the action stops all writes to the cluster", () => {
  expect(of(stop, true)).toBe('Stop node-2 (primary)');
  expect(of(stop, false)).toBe('Stop node-2 and all writes (dangerSolid)');
  expect(of(stop, null)).toBe('Stop node-2 and possibly all writes (dangerSolid)');
  expect(of(cut, true)).toBe('Cut the links (faultSolid)');
  expect(of(cut, false)).toBe('Cut the links and stop all writes (dangerSolid)');
  const backSoon = { expectedUnavailabilityMs: 1800 };
  expect(of(kill, false, backSoon)).toBe('Kill node-2 and stop writes for 1.8 s (dangerSolid)');
  expect(of({ run: 'Destroy', tone: 'danger' }, false)).toBe('Destroy (dangerSolid)');
});

it("a dialog's confirm button does not warn that writes will stop if the cluster already accepts none", () => {
  const before = { writable: false } as ActionConsequence['before'];
  expect(of(stop, false, { before })).toBe('Stop node-2 (primary)');
  expect(of(stop, false, { isClosed: true })).toBe('Stop node-2 (primary)');
});
