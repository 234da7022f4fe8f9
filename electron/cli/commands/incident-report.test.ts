import { expect, it } from 'vitest';
import type { Incident } from '../../contract/incidents/incidents.ts';
import { explainIncident } from '../../engine/incidents/causes/explain.ts';
import { at, calmDown, end, facts } from '../../engine/incidents/causes/records-under-test.ts';
import { renderLines } from '../printing/lines.ts';
import { linesOfReport } from '../printing/report.ts';
import { incidentReport } from './incident-report.ts';

const incident = {
  incidentId: 7,
  title: 'node-3 of orders is down',
  text: 'It does not run.',
  beganAtUnixMs: at(20),
  endedAtUnixMs: at(32),
} as Incident;

function shown(given: Partial<Parameters<typeof incidentReport>[0]>): string[] {
  const report = incidentReport({ incident, explanation: null, remedies: [], more: {}, ...given }, at(50));
  return renderLines(linesOfReport(report), 80);
}

it('an incident report has the title, duration, cause and advice in its first five lines', () => {
  calmDown();
  end(3, 'killed');
  const explanation = explainIncident(facts);
  for (const padding of ['', ' and so on'.repeat(30)]) {
    const causes = explanation.causes.map((one) => ({ ...one, text: one.text + padding }));
    const lines = shown({ explanation: { ...explanation, causes } });
    expect(lines.slice(0, 5).join('\n')).toMatch(
      /^Incident 7: node-3 of orders is down\nIt began .* lasted .*12 s, and is over\.\nCause: .*\nWhat to do: /s,
    );
    expect(lines.filter((line) => /^(Timeline|Evidence)$/.test(line))).toEqual(['Timeline', 'Evidence']);
    expect(lines.join('').replaceAll(' ', '')).toContain(causes[0]?.text.replaceAll(' ', ''));
  }
});

it('the report of an ongoing incident without an explanation suggests running `cluster status`', () => {
  const remedies = [{ kind: 'showStatus', cluster: 'orders' }] as const;
  expect(shown({ incident: { ...incident, endedAtUnixMs: null }, remedies }).slice(1)).toEqual([
    expect.stringMatching(/ and has been open for 30 s\.$/),
    'It does not run.',
    expect.stringMatching(/^To see the status: .*cluster status orders$/),
  ]);
});
