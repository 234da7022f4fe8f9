/** An explanation as the console and the command line present it, and as Markdown for a ticket. */
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { Explanation, Finding, Report } from './causes.ts';
import { durationQualifier, type Symptom } from './incidents.ts';
import { formatTime, formatZonedTime } from './times.ts';

/** Names, such as "node-1" and "ops@desk", keep their case. */
export const capitalized = (text: string) => text.replace(/^[a-z](?=[a-z]*[ :])/, (letter) => letter.toUpperCase());

/** An explanation of an earlier release has only its sentence. */
export function reportIn({ report, causes, effect }: Explanation): Report {
  const cause = causes.find(({ explains }) => explains !== false);
  const links = [...(cause?.evidence ?? []), ...(effect ? [effect] : [])].map(({ link }) => link);
  return (
    report ?? {
      title: cause?.title ?? 'No cause is known',
      effect: effect?.text ?? 'Not known',
      cause: cause?.title ?? 'Not known',
      figures: [],
      timeline: [],
      series: links.flatMap((link) => (link.kind === 'chart' ? link.keys : [])),
    }
  );
}

/** A finding that ends this close to the end of the period may still be present. */
const UNRESOLVED_MS = 2000;

/**
 * The findings by their part in the story. `todo` has one finding for each different next step. It includes nodes that
 * still have the same problem, even if theirs began too late to explain the effect. If nothing else happened, it
 * includes a client whose leak has done no harm yet.
 */
export function findingsIn({
  causes,
  effect,
  toUnixMs,
}: Explanation): Record<'reasons' | 'consequences' | 'others' | 'todo', Finding[]> {
  const reasons = causes.filter(({ explains }) => explains !== false);
  const others = causes.filter(({ explains, isConsequence }) => explains === false && !isConsequence);
  const unresolved = others.filter(
    (one) =>
      one.toUnixMs >= toUnixMs - UNRESOLVED_MS &&
      (one.nodeIds.length > 0
        ? reasons.some(({ cause }) => cause === one.cause)
        : effect === null && reasons.length === 0 && one.remedies?.some(({ client }) => client)),
  );
  return {
    reasons,
    consequences: causes.filter(({ isConsequence }) => isConsequence),
    others,
    todo: [
      ...new Map([...reasons, ...unresolved].flatMap((one) => (one.nextStep ? [[one.nextStep, one]] : []))).values(),
    ],
  };
}

/** How long an incident has lasted. Its row in a list and its post-mortem both show this. */
export function durationInWords(symptom: Symptom, nowUnixMs: number): string {
  const { beganAtUnixMs, endedAtUnixMs } = symptom;
  const length = formatDuration(Math.max(1, Math.round(((endedAtUnixMs ?? nowUnixMs) - beganAtUnixMs) / 1000)) * 1000);
  return endedAtUnixMs === null ? `open for ${length}` : `${durationQualifier(symptom)}${length}`;
}

/** Mentions, addresses, domain names, references to issues and commits, and emoji codes. */
const AUTOLINKED = /@|www\.|:\/\/|[\p{L}\d]\.\p{L}{2}|[#!]\d|GH-\d|[\da-f]{40}|:[a-z_+-][\w+-]*:/iu;

/**
 * Names of clients, keys and programs must not become links, mentions or markup in a ticket. Trackers look for those
 * after they have removed backslashes, and only a code span stops them.
 */
function escaped(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]+/gu, ' ').replaceAll(/\S+/g, (word) => {
    if (!AUTOLINKED.test(word)) return word.replaceAll(/[\\`*_[\]<>|~&#$]/g, '\\$&');
    const longestRun = Math.max(0, ...(word.match(/`+/g) ?? []).map(({ length }) => length));
    const [fence, padding] = ['`'.repeat(longestRun + 1), longestRun > 0 ? ' ' : ''];
    return `${fence}${padding}${word}${padding}${fence}`;
  });
}

/** `timeZone` must be that of the explanation's sentences. */
export function markdownOf(
  explanation: Explanation,
  { cluster, timeZone, incident }: { cluster: string; timeZone: string; incident?: Symptom | undefined },
): string[] {
  const { title, figures, timeline } = reportIn(explanation);
  const { reasons, consequences, others, todo } = findingsIn(explanation);
  const time = (unixMs: number) => `${formatTime(unixMs, timeZone)} (${timeZone})`;
  const item = (text = '') => `- ${escaped(text)}`;
  const proven = (one: Finding) => [
    item(`${one.title}: ${one.text}`),
    ...one.evidence.map(({ text }) => `  ${item(text)}`),
  ];
  const sections = {
    Effect: figures.map(({ label, value, note }) => item(`${label}: ${value}${note && ` (${note})`}`)),
    Timeline: timeline.map(({ atUnixMs, text }) => item(`${formatZonedTime(atUnixMs, timeZone)} ${text}`)),
    Cause: reasons.flatMap(proven),
    'What the fault did': consequences.flatMap(proven),
    'What to do': todo.map(({ nextStep }) => item(nextStep)),
    'Also in this period': others.map(({ text }) => item(text)),
    'Not known': explanation.notKnown.map((text) => item(text)),
  };
  const when = incident
    ? `started ${time(incident.beganAtUnixMs)}, duration: ${durationInWords(incident, explanation.toUnixMs)}`
    : `${time(explanation.fromUnixMs)} to ${time(explanation.toUnixMs)}`;
  return [
    `# ${escaped(title)}`,
    '',
    escaped(`Cluster ${cluster}, ${when}.`),
    ...(timeline.length === 0 || reasons.length === 0 ? ['', escaped(explanation.sentence)] : []),
    ...Object.entries(sections).flatMap(([name, lines]) =>
      lines.length === 0 ? [] : ['', `## ${name}`, '', ...lines],
    ),
  ];
}
