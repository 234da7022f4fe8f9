/** The verdict on one trial, as figures and as text. */
import { type FollowedAdvice, USAGE_EXIT_CODE } from './advice.ts';
import { harmOf } from './harm.ts';
import { contradictionsOf, MAX_GREEN_MS, MAX_RED_MS, outcomeOf, writeGapOf } from './judge.ts';
import { kinds } from './kinds.ts';
import { causeScoreOf, isAlertRight, isStatusRight, OUTAGE_MS } from './scores.ts';
import type { Trial } from './trial.ts';

export type Result = ReturnType<typeof resultOf>;

export function resultOf(trial: Trial) {
  const { nodes, explanation, incidents, glances, answerMs, advice = [], warnings = [] } = trial;
  const kind = kinds.find(({ name }) => name === trial.kind);
  const outcome = outcomeOf(trial);
  const times = contradictionsOf(trial);
  const hasFailed = times.failedMs > MAX_GREEN_MS;
  // Crashes of one node in several trials add up to a series, which is an incident of its own.
  const own = incidents.filter(
    ({ crashes, beganAtUnixMs }) => !crashes || beganAtUnixMs >= trial.whole.fromUnixMs || incidents.length === 1,
  );
  // The hosts share this machine, so commits can really be slow at any time. Certificates warn ahead.
  const opened = own.filter(
    (one) => one.symptoms ?? (one.kind !== 'slowCommits' && one.kind !== 'certificates'),
  ).length;
  const wanted = kind?.opens ?? (hasFailed ? 1 : Math.min(1, opened));
  const writeGapMs = writeGapOf(trial.calls);
  const lacksOutage = kind?.exitCodes?.includes(4) === true && writeGapMs <= OUTAGE_MS;
  return {
    kind: trial.kind,
    nodes,
    consoleClosed: glances === null,
    outcome,
    statusRight: isStatusRight(trial, explanation, kind?.exitCodes),
    alertRight: kind?.laterWarning
      ? warnings.includes(kind.laterWarning)
      : isAlertRight(trial.calls, trial.pages, kind?.senders),
    cause: causeScoreOf(trial),
    writeGapMs,
    onlyStarved: outcome === 'wrongBlame' && outcomeOf(withoutStarved(trial)) === 'explained',
    greenWhileFailing: times.greenMs > MAX_GREEN_MS,
    redWhileServing: times.redMs > MAX_RED_MS,
    miscounted: opened !== wanted,
    ineffective: lacksOutage || (!hasFailed && kind?.parts.some(({ trouble }) => trouble.failsClient) === true),
    adviceRun: advice.some(({ commands }) => commands.length > 0),
    adviceChanges: advice.some(({ change }) => change !== undefined),
    adviceManual: advice.some(({ commands }) => commands.length === 0),
    harmfulAdvice: advice.some(({ change }) => change && harmOf(trial.calls, change).isHarmful),
    invalidAdvice: advice.some(({ commands }) => commands.some(({ exitCode }) => exitCode === USAGE_EXIT_CODE)),
    ...times,
    answerMs,
    sentence: explanation.sentence,
    causes: explanation.causes.map(({ text }) => text),
    incidents: incidents.map(({ title }) => title),
  };
}

/** Leaves out that nodes were starved of CPU, except those that the benchmark has starved. */
function withoutStarved(trial: Trial): Trial {
  const isMade = (id: string) => trial.truths.some(({ cause, nodeId }) => cause === 'cpuStarved' && nodeId === id);
  const causes = trial.explanation.causes.filter(
    ({ cause, nodeIds }) => cause !== 'cpuStarved' || nodeIds.every(isMade),
  );
  return { ...trial, explanation: { ...trial.explanation, causes } };
}

export const FLAWS = [
  'greenWhileFailing',
  'redWhileServing',
  'miscounted',
  'ineffective',
  'harmfulAdvice',
  'invalidAdvice',
] as const;

const flawsOf = (result: Result) => [
  ...(result.statusRight === false ? ['wrong status'] : []),
  ...(result.alertRight ? [] : ['wrong alerts']),
  ...FLAWS.filter((flaw) => result[flaw]),
];

export const isMiss = (result: Result) => result.outcome !== 'explained' || flawsOf(result).length > 0;

export function describe(trial: Trial, result: Result): string[] {
  const { kind, nodes, consoleClosed, cause, failedMs, writeGapMs, sentence } = result;
  const verdict = [`cause ${cause}`, ...flawsOf(result)].join(', ');
  const where = nodes.length > 0 ? ` on ${nodes.join(', ')}` : '';
  const head = `${verdict}: ${kind}${where}${consoleClosed ? ', console closed' : ''}; the client failed for ${failedMs} ms, through all nodes for ${writeGapMs} ms`;
  const advice = (trial.advice ?? []).flatMap((one) => describeAdvice(one, trial));
  return [
    head,
    ...[sentence, ...advice, ...(isMiss(result) ? details(trial, result) : [])].map((line) => `   ${line}`),
  ];
}

function describeAdvice({ source, text, commands, change }: FollowedAdvice, { calls }: Trial): string[] {
  const lines = commands.map(({ line, exitCode, stderr }) =>
    exitCode === 0 ? `ran: ${line}` : `ran, with exit code ${exitCode}: ${line}: ${stderr.trim().slice(-300)}`,
  );
  if (commands.length === 0) lines.push('not followed: Synod cannot run this step');
  if (change) {
    const { before, after } = harmOf(calls, change);
    lines.push(
      `failed calls at worst: ${before.failed} of ${before.calls} before, ${after.failed} of ${after.calls} after`,
    );
  }
  return [`advice of the ${source}: ${text}`, ...lines.map((line) => `  ${line}`)].map((line) =>
    line.replaceAll('\n', ' '),
  );
}

function details(
  { truths, explanation, incidents, glances, calls, pages }: Trial,
  { greenMs, redMs }: Result,
): string[] {
  const at = (unixMs: number | null) =>
    unixMs === null ? '' : `${Math.round((unixMs - explanation.fromUnixMs) / 1000)}`;
  const errors = Map.groupBy(calls, ({ endpoint, error }) => `node-${endpoint + 1} ${error ?? 'ok'}`);
  return [
    `expected: ${truths.map(({ cause, nodeId }) => `${cause ?? 'no cause'} ${nodeId ?? 'everywhere'}`).join(', ')}`,
    ...explanation.causes.map(({ cause, nodeIds, text }) => `said: ${cause} ${nodeIds.join()}: ${text}`),
    `green while failing ${greenMs} ms, red while serving ${redMs} ms; times are in seconds from the beginning`,
    ...[...errors].map(
      ([what, all]) =>
        `client: ${all.length} × ${what}, ${at(all[0]?.fromUnixMs ?? null)} to ${at(all.at(-1)?.fromUnixMs ?? null)}`,
    ),
    ...pages.map(({ atUnixMs, status, name }) => `critical alert: ${at(atUnixMs)} ${status} ${name}`),
    ...(glances ?? [])
      .filter(
        ({ level, headline }, position, all) =>
          level !== all[position - 1]?.level || headline !== all[position - 1]?.headline,
      )
      .map(({ atUnixMs, level, headline, detail }) => `health: ${at(atUnixMs)} ${level} ${headline} ${detail}`),
    ...incidents
      .flatMap((one) => [one, ...(one.symptoms ?? [])])
      .map(
        (one) =>
          `${'incidentId' in one ? 'incident' : '  symptom'}: ${at(one.beganAtUnixMs)} to ${at(one.endedAtUnixMs)} ${one.title}. ${one.text}`,
      ),
  ];
}
