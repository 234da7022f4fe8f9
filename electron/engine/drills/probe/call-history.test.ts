import { expect, it } from 'vitest';
import { parseDrill } from '../file/drill-file.ts';
import { Ended, drillVerdictOf } from '../file/verdict.ts';
import { receiptKeyOf } from './ask-key.ts';
import { CallHistory } from './call-history.ts';
import { ProbeCallStats } from './probe-log.ts';

/** Writes a, then b. `kept`: the receipts that the final read finds. null: there was no final read. */
async function figuresWith(kept: readonly string[] | null) {
  const history = new CallHistory();
  const client = history.addClient('writer 1');
  for (const [at, value] of ['a', 'b'].entries()) {
    const returned = { at: 10 * at + 5, output: { kind: 'put', revision: at + 2 } } as const;
    history.add({ client, input: { kind: 'put', key: 'k1', value }, calledAt: 10 * at, returned });
  }
  const keys = new Map(kept?.map((value) => [receiptKeyOf(value), { value: '', modRevision: 2 }]));
  keys.set('k1', { value: 'b', modRevision: 3 });
  const judged = await history.judge(kept && { calledAt: 50, returnedAt: 60, keys });
  const intact = { checks: 1, violations: 0, first: null };
  return { ...new ProbeCallStats(() => 0).figures(), watches: intact, leases: intact, leaderChanges: 0, ...judged };
}

it("a chaos drill's consistency check finds a lost write that was overwritten before any client read it", async () => {
  expect(await figuresWith(['b'])).toMatchObject({
    lostWrites: 1,
    counterexample: [{ client: 'writer 1' }, { client: 'final read', text: 'get receipts/a → nothing' }],
  });
});

it.each([
  [1, { a: 3, b: 2 }, 'a'],
  [0, { a: 2, b: 3 }, 'b'],
  [0, { b: 2 }, 'b'],
])(
  'a chaos drill counts %i writes as applied after their failure if put "a" fails, put "b" then succeeds, and their revisions are %j',
  async (lateWrites, revisions, last) => {
    const history = new CallHistory();
    const client = history.addClient('writer 1');
    const put = (value: string) => ({ kind: 'put', key: 'k1', value }) as const;
    history.addFailedWrite({ client, input: put('a'), calledAt: 0 }, { failedAt: 5, outcomeIsUnknown: true });
    const output = { kind: 'put', revision: revisions.b } as const;
    history.add({ client, input: put('b'), calledAt: 10, returned: { at: 15, output } });
    const keys = new Map(
      Object.entries(revisions).map(([value, modRevision]) => [receiptKeyOf(value), { value: '', modRevision }]),
    );
    keys.set('k1', { value: last, modRevision: Math.max(...Object.values(revisions)) });
    const judged = await history.judge({ calledAt: 50, returnedAt: 60, keys });
    expect(judged).toMatchObject({ lateWrites, lostWrites: 0, linearizable: true });
    expect(await history.judge(null)).toMatchObject({ lateWrites: null });
  },
);

it.each([
  ['pass', ['a', 'b'], {}],
  ['unknown', null, {}],
  ['unknown', ['a', 'b'], { unhealed: ['A fault may be left.'] }],
  ['aborted', ['a', 'b'], { ended: new Ended('aborted', 'stopped') }],
  ['fail', ['b'], { ended: new Ended('aborted', 'stopped') }],
])("a chaos drill's result is %s if it finds the writes %j afterwards, given %j", async (verdict, kept, more) => {
  const drill = parseDrill('{name: mine, steps: [{wait: 1 s}]}', 'mine.yaml');
  const findings = { figures: await figuresWith(kept), ended: null, unhealed: [], ...more };
  expect(drillVerdictOf(drill.expect, findings).verdict).toBe(verdict);
});
