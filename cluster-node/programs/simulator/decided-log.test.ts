import { expect, it } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { DecidedLog, encodeSimulatedWrite } from './decided-log.ts';
import { exampleMember } from './example-member.ts';

const write = (slot: number, number: number) => ({
  slot,
  ballot: 1025,
  value: encodeSimulatedWrite(1, number),
  digest: 0,
});
const emptyLog = () => new DecidedLog(firstConfiguration([exampleMember(1)]));

it("the simulator's reference log of decided values applies a repeated write once, and keeps the state after each slot", () => {
  const log = emptyLog();
  for (const entry of [write(1, 7), write(2, 8), write(3, 7), write(1, 7)]) log.learn(entry);
  expect([0, 1, 2, 3].map((slot) => log.after(slot).registers.get(1))).toEqual([undefined, 7, 8, 8]);
  expect([1, 2, 3].map((slot) => log.after(slot).write)).toEqual([7, 8, null]);
});

it("the simulator's reference log of decided values detects a node that decides another value in a slot, or skips a slot", () => {
  const log = emptyLog();
  log.learn(write(1, 7));
  expect(() => log.learn(write(1, 8))).toThrow('one chosen value per slot: slot 1');
  expect(() => log.learn(write(3, 8))).toThrow('slot 2 was skipped');
});
