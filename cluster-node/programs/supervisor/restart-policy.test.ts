import { expect, it } from 'vitest';
import { decideRestart, type NodeExit, type RestartDecision } from './restart-policy.ts';

const crash: NodeExit = { code: 1, signal: null, livedMs: 300, onRequest: false };

type Restart = Extract<RestartDecision, { kind: 'restart' }>;

function afterFastExits(count: number, exit = crash): Restart[] {
  const decisions: Restart[] = [];
  while (decisions.length < count) {
    const decision = decideRestart(decisions.at(-1)?.fastExits ?? 0, exit);
    if (decision.kind === 'giveUp') throw new Error(`given up: ${decision.why}`);
    decisions.push(decision);
  }
  return decisions;
}

it('the supervisor restarts an exited node at once, then with doubling delays up to 30 s, and never gives up', () => {
  const pauses = afterFastExits(2000).map(({ afterMs }) => afterMs);
  expect(pauses.slice(0, 11)).toEqual([0, 200, 400, 800, 1600, 3200, 6400, 12_800, 25_600, 30_000, 30_000]);
  expect(new Set(pauses.slice(9))).toEqual(new Set([30_000]));
});

it('the supervisor keeps restarting a node that is repeatedly killed from outside', () => {
  const last = afterFastExits(50, { ...crash, code: null, signal: 'SIGKILL' }).at(-1);
  expect(last?.why).toBe(
    'the node was terminated by SIGKILL; it has failed within 10 s of its start 50 times in a row and will be started again in 30 s',
  );
});

it('the supervisor reports a node as failing only after six fast exits in a row', () => {
  const decisions = afterFastExits(6);
  expect(decisions.map(({ isFailing }) => isFailing)).toEqual([false, false, false, false, false, true]);
  expect(decisions[4]?.why).toBe('the node exited with code 1 (crashed)');
  expect(decisions[5]?.why).toMatch(/; it has failed within 10 s of its start 6 times in a row/);
});

it("the supervisor resets its count of a node's fast exits after a long run or a requested exit", () => {
  const again = { kind: 'restart', afterMs: 0, fastExits: 0, isFailing: false };
  expect(decideRestart(9, { ...crash, livedMs: 10_000 })).toMatchObject(again);
  expect(decideRestart(9, { ...crash, onRequest: true })).toMatchObject(again);
});

it('the supervisor gives up at once when the node exits because of a bad configuration or a data directory that it refuses', () => {
  for (const code of [2, 5]) expect(decideRestart(0, { ...crash, code, livedMs: 60_000 }).kind).toBe('giveUp');
});
