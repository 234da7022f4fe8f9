import { expect, it } from 'vitest';
import { type Risk, riskKinds } from '../../../contract/changes/risks.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type AcceptedRisks, isRiskAccepted, type PlannedRisk, refuseUnacceptedRisks } from './risks.ts';

const text = 'It costs something.';

function refusalOf(risks: readonly PlannedRisk[], accepted: AcceptedRisks) {
  try {
    refuseUnacceptedRisks(risks, accepted);
    return undefined;
  } catch (error) {
    return failureOf(error);
  }
}

const failureKinds: Record<Risk['kind'], string> = {
  interruption: 'notAgreed',
  consequence: 'notAgreed',
  deletion: 'notConfirmed',
  outage: 'notAgreed',
  lockout: 'notAgreed',
  exposure: 'notAgreed',
  loss: 'lossNotAccepted',
  downgrade: 'downgradeNotAccepted',
};

it.each(riskKinds)('an operation that risks %s is refused until that kind of risk is accepted', (kind) => {
  const others = riskKinds.filter((other) => other !== kind).map((other) => ({ kind: other }));
  expect(refusalOf([{ kind, text }], others)).toMatchObject({
    kind: failureKinds[kind],
    message: `${text} Nothing was changed.`,
  });
  expect(refusalOf([{ kind, text }], [{ kind }])).toBeUndefined();
});

it.each([
  ['node-1', 'node-1', true],
  ['node-1', 'node-2', false],
  ['node-1', undefined, false],
  [undefined, 'node-1', false],
  ['0.8.0', '0.9.0', false],
])('an operation may delete %s if the operator confirmed deleting %s: %s', (subject, given, isAccepted) => {
  expect(isRiskAccepted({ kind: 'deletion', subject }, [{ kind: 'deletion', subject: given }])).toBe(isAccepted);
});

it.each([
  ['0.9.0', true],
  ['0.10.0', true],
  ['0.8.0', false],
  [undefined, false],
])('a downgrade from 0.9.0 is covered by an accepted downgrade from %s: %s', (subject, isAccepted) => {
  expect(isRiskAccepted({ kind: 'downgrade', subject: '0.9.0' }, [{ kind: 'downgrade', subject }])).toBe(isAccepted);
});

it('an admin operation with several risks is refused with the first one that the operator has not accepted', () => {
  const risks = ['node-1', 'node-2', 'node-3'].map((subject) => ({ kind: 'deletion', subject, text }) as const);
  expect(refusalOf(risks, risks.slice(0, 1))?.nextStep).toBe('Type node-2 to confirm.');
  expect(refusalOf(risks, risks)).toBeUndefined();
});

it('a risk that is only possible, not certain, does not block an admin operation, and does not count as accepted either', () => {
  const possible = { kind: 'loss', subject: 'memory', isPossible: true, text } as const;
  expect(refusalOf([possible], [])).toBeUndefined();
  expect([[], [{ kind: 'loss' } as const], [possible]].map((given) => isRiskAccepted(possible, given))).toEqual([
    false,
    false,
    true,
  ]);
});

it('a risk that brings its own advice replaces only the suggested next step in the error that refuses the operation', () => {
  expect(refusalOf([{ kind: 'loss', text, ifRefused: { nextStep: 'Bring back a disk.' } }], [])).toMatchObject({
    kind: 'lossNotAccepted',
    message: `${text} Nothing was changed.`,
    nextStep: 'Bring back a disk.',
  });
});
