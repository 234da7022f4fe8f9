import { expect, it } from 'vitest';
import type { IncidentExplanation } from '../contract/incidents/causes.ts';
import { mergeAdvice } from './incident-advice.ts';
import { mainAdviceIn } from './post-mortem.ts';

it.each([
  ['continues', 60_000, true],
  ['has ended', 20_000, false],
])(
  'a post-mortem advises blocking a client that leaks resources harmlessly only while the leak lasts (it %s)',
  (_, toUnixMs, isShown) => {
    const explanation: IncidentExplanation = {
      clusterId: 'c-00000001',
      fromUnixMs: 0,
      toUnixMs: 60_000,
      verdict: 'explained',
      sentence: '',
      effect: null,
      ruledOut: [],
      notKnown: [],
      causes: [
        {
          cause: 'clientHoarding',
          title: '',
          text: '',
          fromUnixMs: 0,
          toUnixMs,
          nodeIds: [],
          hostIds: [],
          evidence: [],
          explains: false,
          nextStep: 'Block leaky.',
          remedies: [{ kind: 'limitClient', client: 'leaky', rate: 0 }],
        },
      ],
    };
    expect(mainAdviceIn(explanation).map(({ nextStep }) => nextStep)).toEqual(isShown ? ['Block leaky.'] : []);
  },
);

it('a post-mortem merges the same advice for several hosts into one, unless it has a command for each host', () => {
  const members = [1, 10, 2].map((at) => ({ nodeId: `n${at}`, name: `node-${at}`, hostName: `db${at}` }));
  const merged = (say: (member: (typeof members)[number]) => string) =>
    mergeAdvice(
      members.map((member) => ({ nextStep: say(member), nodeIds: [member.nodeId] })),
      members,
    );
  expect(merged(({ hostName }) => `Check the log on ${hostName}.`)).toEqual(['Check the log on db1, db10 and db2.']);
  expect(merged(({ hostName }) => `Run \`ssh ${hostName}\`.`)).toHaveLength(3);
});

it.each([
  ['a node that is still down', { explains: false, remedies: [{ kind: 'startNode', node: 'node-2' }] }],
  ['a further cause', {}],
])("a post-mortem's main advice covers %s only if the main cause has no advice of its own", (_, more) => {
  const other = { cause: 'nodeStopped', nodeIds: ['n-2'], explains: true, nextStep: 'Start node-2.', ...more };
  const stepsWith = (nextStep?: string) => {
    const causes = [{ cause: 'failover', nodeIds: ['n-1'], explains: true, nextStep }, other];
    return mainAdviceIn({ causes } as unknown as IncidentExplanation).map((one) => one.nextStep);
  };
  expect(stepsWith()).toEqual(['Start node-2.']);
  expect(stepsWith('Wait.')).toEqual(['Wait.']);
});
