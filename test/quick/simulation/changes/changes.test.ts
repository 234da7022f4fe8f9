/** Every kind of change runs beside clients, with no consent beyond `--yes`. The rows are in `simulation/changes/table.ts`. */
import assert from 'node:assert/strict';
import { describe, expect, onTestFinished, test } from 'vitest';
import { faultKinds } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { makeSwappable, swap } from '../../../simulation/fleet/virtual/swap.ts';

makeSwappable();
const { changeRequestSchema } = await import('../../../../electron/contract/change-kinds.ts');
const { refuseUnacceptedRisks } = await import('../../../../electron/engine/changes/runner/risks.ts');
const { CHANGES, rowsOf } = await import('../../../simulation/changes/table.ts');
const { tryChange } = await import('../../../simulation/changes/trial.ts');

/** The line of a step beside them covers these. */
const WITHOUT_A_LINE = new Set([
  'Stop the node',
  'Store and record the next generation',
  'Write a key and read it from every node',
]);
const BUGS = ['internal', 'badInput'];
const ROWS = rowsOf();
/** These stop voters in passing, so they are tried on more clusters that cannot spare one. */
const STOPPING = rowsOf([
  'nodeRestart',
  'clusterApply',
  'clusterFileApply',
  'clusterRestart',
  'membersChange',
  'hostChange',
  'hostReboot',
]);

test('the table of simulated administrative operations covers every kind of operation in the API', () => {
  const kinds = changeRequestSchema.options.map(({ shape }) => shape.kind.value);
  expect(Object.keys(CHANGES).sort()).toEqual(kinds.sort());
  expect(Object.values(CHANGES).filter((entry) => Object.keys(entry).length === 0)).toEqual([]);
});

test('the simulator runs every kind of administrative operation except fault injection, client rate limits, clusterKeep and hostFix', () => {
  const notRun = Object.entries(CHANGES).flatMap(([kind, entry]) => (typeof entry === 'string' ? kind : []));
  const others = ['heal', 'healAll', 'clientLimit', 'clientUnlimit', 'clusterKeep', 'hostFix'];
  expect(notRun.sort()).toEqual([...faultKinds, ...others].sort());
});

describe('on a healthy cluster of three voters', () => {
  for (const [title, row] of ROWS)
    if (row.isAlwaysRefused)
      test(`${title} is refused, and does no harm`, async () => {
        expect(await tryChange(row, 'three voters')).toMatchObject({ failure: { kind: 'notAgreed' }, harms: [] });
      });
    else
      test(`${title} runs as previewed, and has no unintended effect on clients`, async () => {
        const { failure, harms, previewed, ran, silent } = await tryChange(row, 'three voters');
        expect({ failure, harms }).toEqual({ failure: null, harms: row.purpose ?? [] });
        expect(silent.filter((step) => !WITHOUT_A_LINE.has(step))).toEqual([]);
        if (row.linesDiffer) return;
        expect(ran).not.toEqual([]);
        expect(ran).toEqual(previewed);
      });
});

describe.for([
  ['a host that is down', ROWS],
  ['a stopped voter', STOPPING],
  ['two voters', STOPPING],
] as const)('on a cluster with %s', ([cluster, rows]) => {
  for (const [title, row] of rows)
    test(`${title} is refused, or has no unintended effect on clients`, async () => {
      const { failure, harms } = await tryChange(row, cluster);
      const purpose = row.takesVoter ? ['stops writes'] : (row.purpose ?? []);
      expect(harms.filter((harm) => !purpose.includes(harm))).toEqual([]);
      expect(BUGS, failure?.message).not.toContain(failure?.kind);
    });
});

describe('with the refusal of risky operations disabled, the simulation detects that', () => {
  test.for([
    ['a rolling restart', 'two voters', 'stops writes'],
    ["a move of the leader's data", 'a stopped voter', 'stops writes'],
    ['an end of the pause without consent to the lockout', 'three voters', 'locks a client out'],
  ] as const)('%s on a cluster with %s %s', async ([title, cluster, harm]) => {
    onTestFinished(swap(refuseUnacceptedRisks, () => () => undefined));
    expect((await tryChange(ROWS.get(title) ?? assert.fail(title), cluster)).harms).toEqual([harm]);
  });
});
