/** Drills as JUnit XML, which job runners display: a suite for each run, with a case for each expectation. */
import type { DrillReport } from '../../../contract/drills/drills.ts';
import { escapeXml } from './markup.ts';

export const JUNIT_HEAD = '<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="Synod drills"';
/** The name of an extra test case for a run that neither passed nor failed, so that the run does not appear to pass. */
const WHOLE = 'the drill is carried out';

/** A drill that was requested and has no report. */
export interface SkippedDrill {
  readonly drill: string;
  readonly reason: string;
}

interface Case {
  readonly name: string;
  readonly result: 'passed' | 'failure' | 'error' | 'skipped';
  readonly message: string;
}

export function toJunitXml(runs: readonly (DrillReport | SkippedDrill)[]): string {
  const suites = runs.flatMap((run, at) => {
    // Number repeated runs, because GitLab shows only one of several test cases with the same name.
    const earlier = runs.slice(0, at).filter(({ drill }) => drill === run.drill).length;
    return suiteOf(earlier === 0 ? run : { ...run, drill: `${run.drill} (run ${earlier + 1})` });
  });
  return [`${JUNIT_HEAD} ${counts(runs.flatMap(casesOf))}>`, ...suites, '</testsuites>', ''].join('\n');
}

function casesOf(run: DrillReport | SkippedDrill): Case[] {
  if ('reason' in run) return [{ name: WHOLE, result: 'error', message: run.reason }];
  const { verdict, summary, expectations } = run;
  // An expectation that was met without the faults proves nothing.
  const held = verdict === 'aborted' || verdict === 'notInjected' ? 'skipped' : 'passed';
  const cases = expectations.map(
    ({ name, wanted, seen, holds }): Case => ({
      name,
      result: holds === null ? 'error' : holds ? held : 'failure',
      message: `${seen}, wanted ${wanted}`,
    }),
  );
  return verdict === 'pass' || verdict === 'fail'
    ? cases
    : [...cases, { name: WHOLE, result: 'error', message: summary }];
}

function suiteOf(run: DrillReport | SkippedDrill): string[] {
  const cases = casesOf(run);
  const head = `  <testsuite ${attributes({ name: run.drill })} ${counts(cases)}`;
  const body = cases.map(({ name, result, message }) => {
    const inner =
      result === 'passed'
        ? `<system-out>${escapeXml(message)}</system-out>`
        : `<${result} ${attributes({ message })}>${escapeXml(message)}</${result}>`;
    return `    <testcase ${attributes({ classname: run.drill, name })}>${inner}</testcase>`;
  });
  if ('reason' in run) return [`${head}>`, ...body, '  </testsuite>'];
  const { cluster, seed, operationId, verdict, startedAtUnixMs, endedAtUnixMs } = run;
  const time = ((endedAtUnixMs - startedAtUnixMs) / 1000).toFixed(3);
  const properties = Object.entries({ cluster, seed, run: operationId, verdict }).map(
    ([name, value]) => `<property ${attributes({ name, value })}/>`,
  );
  const story = [...run.steps.map(({ step, outcome }) => `${step}: ${outcome}`), run.summary];
  return [
    `${head} ${attributes({ time, timestamp: new Date(startedAtUnixMs).toISOString().slice(0, 19) })}>`,
    `    <properties>${properties.join('')}</properties>`,
    ...body,
    `    <system-out>${escapeXml(story.join('\n'))}</system-out>`,
    '  </testsuite>',
  ];
}

function counts(cases: readonly Case[]): string {
  const count = (wanted: Case['result']) => cases.filter(({ result }) => result === wanted).length;
  return attributes({
    tests: cases.length,
    failures: count('failure'),
    errors: count('error'),
    skipped: count('skipped'),
  });
}

function attributes(values: Record<string, string | number>): string {
  return Object.entries(values)
    .map(([name, value]) => `${name}="${escapeXml(String(value))}"`)
    .join(' ');
}
