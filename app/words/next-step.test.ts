import { expect, it } from 'vitest';
import { nextStepOf, withoutCommands } from './next-step.ts';

it('replaces advice for the command line', () => {
  expect(nextStepOf({ kind: 'pendingChanges', nextStep: 'See them (synod cluster plan orders).' })).toMatch(
    /tab "Changes"/,
  );
});

it('leaves out commands that stand in parentheses', () => {
  const nextStep = 'See the log of node-1 (synod node log node-1 --cluster orders), then run this again.';
  expect(nextStepOf({ kind: 'notLevel', nextStep })).toBe('See the log of node-1, then run this again.');
});

it('leaves out commands that end a sentence', () => {
  const nextStep =
    'Take it away first: synod cluster remove-node orders node-1. Then add one.\nOr forget it: synod host remove db1 --gone';
  expect(nextStepOf({ kind: 'unreachable', nextStep })).toBe('Take it away first. Then add one.\nOr forget it.');
});

it('keeps what a host says about the user synod', () => {
  const said = 'sudo: synod is not in the sudoers file.';
  expect(withoutCommands(said)).toBe(said);
});

it("keeps the engine's advice for other failures", () => {
  expect(nextStepOf({ kind: 'busy', nextStep: 'Wait for it to end.' })).toBe('Wait for it to end.');
});
