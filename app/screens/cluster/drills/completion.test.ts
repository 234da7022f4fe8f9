import { expect, it } from 'vitest';
import type { DrillGrammar } from '../../../../electron/contract/drills/drills.ts';
import { drillCompletionsAt } from './completion.ts';

const entry = (name: string, ...values: string[]) => ({ name, about: '', values });
const grammar: DrillGrammar = {
  file: [entry('name'), entry('steps')],
  expect: [entry('write gap', '5 s')],
  abort: [entry('nodes down', '1')],
  probes: [entry('every', '1 s')],
  load: [],
  steps: [
    {
      ...entry('slow links', 'leader'),
      names: 'nodes',
      settings: [entry('for', '60 s'), { ...entry('jitter', '0 ms'), isOptional: true }],
    },
    { ...entry('repeat', '3'), settings: [entry('steps')] },
  ],
};
const offers = (before: string) => drillCompletionsAt(before, { grammar, nodes: ['node-1'], hosts: ['db-1'] });

it.each([
  ['na', 2, ['name', 'steps']],
  ['steps:\n  - slow l', 6, ['slow links', 'repeat']],
  ['steps:\n  - Slow_Links: leader, no', 2, ['leader', 'node-1']],
  ['steps:\n  - slow links: leader\n    for: 1 s\n\n    ', 0, ['for', 'jitter']],
  ['steps:\n  - slow links: leader\n    for: ', 0, ['60 s']],
  ['steps:\n  - repeat: 2\n    steps:\n      - slow links: any\n      r', 1, ['slow links', 'repeat']],
  ['steps:\n  - repeat: 2\nexpect:\n  # note\n  w', 1, ['write gap']],
  ['probes:\n  - ', 0, ['every']],
  ['probes:\n- name: a\n  every: ', 0, ['1 s']],
  ['abort:\n  ', 0, ['nodes down']],
  ['steps:\n  - slow links: leader # al', 0, []],
])('the editor for failure drills offers the right completions after %j', (before, typed, labels) => {
  const found = offers(before);
  expect([found.typed, found.options.map(({ label }) => label)]).toEqual([typed, labels]);
});

it('the YAML editor for failure drills autocompletes a step with its list dash and its required settings', () => {
  expect(offers('steps:\n  ').options.map(({ template }) => template)).toEqual([
    '- slow links: #{leader}\n\tfor: #{60 s}',
    '- repeat: #{3}\n\tsteps:\n\t\t- #{}',
  ]);
});
