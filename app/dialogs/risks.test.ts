import { expect, it } from 'vitest';
import { type Risk, riskKinds } from '../../electron/contract/changes/risks.ts';
import { type Answers, areAnswered } from './questions.tsx';
import { acceptedRisks, buttonFor, questionsAbout, withoutAskedWarnings } from './risks.ts';

const riskOf = (kind: Risk['kind'], subject = 'orders'): Risk => ({ kind, subject, text: `${kind} of ${subject}.` });
const possibleLoss: Risk = { ...riskOf('loss', 'memory'), isPossible: true };
const nothing: Answers = { confirmName: '', ticked: [] };

/** The answers of an operator who accepts exactly these risks. */
function accepting(risks: Risk[]): Answers {
  const { accept = [], confirm } = questionsAbout(risks);
  return { confirmName: confirm ? confirm.name : '', ticked: accept.filter((box) => box !== false) };
}
const mayRun = (risks: Risk[], answers: Answers) => areAnswered(questionsAbout(risks), answers);

it.each(riskKinds.filter((kind) => kind !== 'interruption'))(
  "a risk of the kind %s disables a dialog's confirm button until that very risk is accepted",
  (kind) => {
    const all = riskKinds.map((one) => riskOf(one));
    const others = all.filter((one) => one.kind !== kind);
    expect(mayRun([riskOf(kind)], nothing)).toBe(false);
    expect(mayRun(all, accepting(others))).toBe(false);
    expect(acceptedRisks(all, accepting(others))).toEqual(others);
    expect(mayRun(all, accepting(all))).toBe(true);
    expect(acceptedRisks(all, accepting(all))).toEqual(all);
  },
);

it('an action that briefly stops writes needs no checkbox in its dialog, but turns the confirm button red and changes its label', () => {
  const risks = [riskOf('interruption')];
  expect(mayRun(risks, nothing)).toBe(true);
  expect(acceptedRisks(risks, nothing)).toEqual(risks);
  expect(buttonFor(risks, 'Restart')).toEqual({ verb: 'Restart and stop writes', variant: 'dangerSolid' });
});

it("a data loss that is only possible does not disable a dialog's confirm button, and is accepted only by its own checkbox", () => {
  const risks = [riskOf('loss'), possibleLoss];
  expect(mayRun(risks, accepting([riskOf('loss')]))).toBe(true);
  expect(acceptedRisks(risks, accepting([riskOf('loss')]))).toEqual([riskOf('loss')]);
  expect(acceptedRisks(risks, accepting(risks))).toEqual(risks);
  expect(buttonFor([possibleLoss], 'Recover')).toEqual({ verb: 'Recover' });
});

it('a dialog that deletes several things disables its confirm button until the name of each is typed', () => {
  const risks = [riskOf('deletion', 'node-1'), riskOf('deletion', 'node-2')];
  expect(mayRun(risks, { ...nothing, confirmName: 'node-1' })).toBe(false);
  expect(mayRun(risks, { ...nothing, confirmName: 'node-1, node-2' })).toBe(true);
});

it('a checkbox that accepts a risk no longer counts as ticked when a refreshed preview of the action describes the risk differently', () => {
  const outage = riskOf('outage');
  expect(mayRun([{ ...outage, text: 'Writes stop for good.' }], accepting([outage]))).toBe(false);
});

it('a confirmation dialog hides a warning whose text is also on a checkbox for accepting the risk, unless the action is refused', () => {
  const risks = [riskOf('outage'), riskOf('interruption')];
  const preview = { title: '', runs: [], refusals: [], warnings: risks.map(({ text }) => text), risks };
  expect(withoutAskedWarnings(preview).warnings).toEqual(['interruption of orders.']);
  expect(withoutAskedWarnings({ ...preview, refusals: ['No.'] }).warnings).toEqual(preview.warnings);
});
