/** The file of a drill that imitates an incident. Its comments say what each step stands for. */
import type { Imitation } from '../../../contract/what-if.ts';
import type { Schedule } from './schedule.ts';

/** The clients find the leader before the first fault. */
const LEAD_MS = 2000;
const SPARE_MS = 30_000;
const SPARE_ELECTIONS = 5;
const SPARE_BUDGET_MS = 120_000;
const LARGE_VALUES = ['# These values need large packets.', 'load:', '  rate: 10', '  value size: 2 KiB'];
const COMMENT_LINE = /\S.{0,96}(?=\s|$)|\S+/g;

const tenths = (ms: number) => Math.round(ms / 100);
const seconds = (ms: number) => `${tenths(ms) / 10} s`;
const waiting = (ms: number) => (tenths(ms) > 0 ? [`  - wait: ${seconds(ms)}`] : []);

/** Hosts and operators have written parts of these texts. No character of theirs may end the comment. */
function comment(text: string, indent = ''): string[] {
  return (text.replace(/[\p{C}\s]+/gu, ' ').match(COMMENT_LINE) ?? []).map((line) => `${indent}# ${line}`);
}

export function drillText(
  { name, sentence, imitated, notImitated, notes }: Omit<Imitation, 'text'>,
  { faults, lastsMs, leader, electionTimeoutMs }: Schedule & { leader: string | null; electionTimeoutMs: number },
): string {
  const steps = faults.flatMap(({ verb, target, settings, differences, atMs, forMs }, at) =>
    [
      comment([`${imitated[at]?.text}.`, ...differences].join(' '), '  '),
      `  - ${verb}: ${target}`,
      Object.entries(settings ?? {}).map(([key, value]) => `    ${key}: ${value}`),
      verb === 'failover' ? [] : `    for: ${seconds(forMs)}`,
      waiting((faults[at + 1]?.atMs ?? lastsMs) - atMs),
    ].flat(),
  );
  const patienceMs = 1000 * Math.ceil((lastsMs + SPARE_MS + SPARE_ELECTIONS * electionTimeoutMs) / 1000);
  const titles = new Set(faults.map(({ found }) => found.cause.title));
  return [
    ...[sentence, ...notImitated.map(({ text, why }) => `Not simulated: ${text}. ${why}`), ...notes].flatMap((text) =>
      comment(text),
    ),
    `name: ${name}`,
    `about: Imitates an incident. ${[...titles].join('. ')}.`,
    'steps:',
    ...(leader === null ? [] : [`  # ${leader} was the leader when the incident started.`, `  - failover: ${leader}`]),
    ...waiting(LEAD_MS),
    ...steps,
    '  - until: writes',
    ...(faults.some(({ settings }) => settings?.size) ? LARGE_VALUES : []),
    'expect:',
    '  # The drill fails for as long as these faults stop writes.',
    '  write gap: 2 failovers',
    'abort:',
    `  write gap: ${seconds(patienceMs)}`,
    `budget: ${seconds(patienceMs + SPARE_BUDGET_MS)}`,
    '',
  ].join('\n');
}
