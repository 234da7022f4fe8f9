/** A bundle explains an incident from redacted flight records. Real records show that redaction costs no finding. */
import { expect, it } from 'vitest';
import type { IncidentFacts } from '../../../electron/contract/incidents/causes.ts';
import { redactedFacts } from '../../../electron/engine/incidents/bundles/facts-under-test.ts';
import { explainIncident } from '../../../electron/engine/incidents/causes/explain.ts';
import { readRecord, recordNames } from '../../fixtures/incidents/records.ts';

const findingsOf = (facts: IncidentFacts) => {
  const explanation = explainIncident(facts);
  const causes = explanation.causes.map(({ cause, nodeIds, explains }) => ({ cause, nodeIds, explains }));
  return {
    causes,
    verdict: explanation.verdict,
    withheld: /.{0,80}\[withheld]/.exec(JSON.stringify(explanation))?.[0],
  };
};

/** Every eighth record, because each is explained twice. */
const SAMPLE = recordNames().filter((_, at) => at % 8 === 0);

it.each(SAMPLE)('the post-mortem of %s has the same causes and no gaps after redaction', (name) => {
  const { facts } = readRecord(name);
  expect(findingsOf(redactedFacts(facts))).toEqual(findingsOf(facts));
});
