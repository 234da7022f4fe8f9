import { describe, expect, it } from 'vitest';
import { PAXOS_RULES, type PaxosRules } from '../../../cluster-node/paxos/rules.ts';
import { SENTENCES } from './language.ts';
import { differences, readScenarios, runScenario } from './run-scenario.ts';

const scenarios = readScenarios();
const HIGHEST = 'phase-1-highest-ballot-binds.txt';

/** What happens, or why it cannot go on. */
function outcome(name: string, rules: PaxosRules): string {
  try {
    return runScenario(name, textOf(name), rules);
  } catch (error) {
    return String(error);
  }
}

function textOf(name: string): string {
  return scenarios.find((scenario) => scenario.name === name)?.text ?? '';
}

describe('each Paxos scenario produces the trace in its file (`npm run scenarios -- --rewrite` updates it)', () => {
  it.each(scenarios)('$name', ({ name, text }) => {
    expect(differences(text, runScenario(name, text))).toBe('');
  });
});

describe('a scripted Paxos scenario', () => {
  it('whose expected trace has a wrong line fails with a diff that shows the context', () => {
    const text = textOf(HIGHEST);
    const changed = text.replace('4 writes slot 5 "newer" under 3.4', '4 writes slot 5 "older" under 3.4');
    expect(differences(changed, runScenario(HIGHEST, changed)).split('\n')).toEqual([
      '    3->4 promise 3.4: slot 5 "newer" under 2.2; decided 4',
      '    4 LEADS under 3.4 from slot 5 on',
      '+   4 writes slot 5 "newer" under 3.4',
      '-   4 writes slot 5 "older" under 3.4',
      '    4->1,3 accept 3.4: slot 5 "newer"; decided 4',
      '    4->1,3 notice 3.4: decided 4',
    ]);
  });

  it('produces a different trace if the protocol rule that it covers is broken', () => {
    const broken: Record<string, Partial<PaxosRules>> = {
      'phase-1-highest-ballot-binds.txt': { binding: (known, reported) => known ?? reported },
      'promise-waits-for-disk.txt': { waitsForDisk: () => false },
      'corrupt-record.txt': { mayHide: () => false },
      'reconfiguration-remove.txt': { isLast: () => false },
      'read-index.txt': { confirmingRound: () => 0 },
      'read-poll.txt': { confirmsLeader: () => true },
      'invitation.txt': { ownCount: (_, receivedUpTo) => receivedUpTo },
      'invitation-and-reads.txt': { mayHaveLearned: () => 0 },
      'leftovers.txt': { isLeftover: () => false },
      'duel.txt': { mayAccept: () => true },
    };
    for (const [name, rule] of Object.entries(broken))
      expect(differences(textOf(name), outcome(name, { ...PAXOS_RULES, ...rule })), name).not.toBe('');
  });

  it('produces the same trace on every run', () => {
    for (const { name, text } of scenarios) expect(runScenario(name, text)).toBe(runScenario(name, text));
  });

  it('exists for every statement of the scenario language', () => {
    const lines = scenarios.flatMap(({ text }) => text.split('\n'));
    const unused = SENTENCES.filter(({ pattern }) => !lines.some((line) => pattern.test(line)));
    expect(unused.map(({ usage }) => usage)).toEqual([]);
  });

  it('with an unknown statement, no cluster or an unknown node is rejected with an explanation', () => {
    expect(() => runScenario('a.txt', 'cluster 3\njump 1\n')).toThrow(
      /a.txt, line 2: jump 1: no such sentence[^]*tick 100ms/,
    );
    expect(() => runScenario('a.txt', 'tick 10ms\n')).toThrow(/begins with: cluster 3/);
    expect(() => runScenario('a.txt', 'cluster 3\ncrash 7\n')).toThrow(/there is no node 7/);
  });
});
