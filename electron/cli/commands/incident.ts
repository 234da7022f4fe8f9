/** `synod incident`: what went wrong, and why. */
import type { Command } from 'commander';
import { formatDuration } from '../../../cluster-node/contract/wording.ts';
import type { Explanation, Finding } from '../../contract/causes.ts';
import { wayToRenew } from '../../contract/certificates.ts';
import { concerns, type Happenings, type Incident, type Symptom, type Thresholds } from '../../contract/incidents.ts';
import { readDuration } from '../../contract/quantities.ts';
import { formatTime } from '../../contract/times.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { type GlobalOptions, printResult, withEngine, withEngineAnew, withEngineToRead } from '../context.ts';
import { findCluster } from '../find.ts';
import { hintsFor } from '../hints.ts';
import { type Lines, paragraphs } from '../lines.ts';
import { type PeriodOptions, periodOf, since, upTo } from '../moment.ts';
import { observedCluster, observedFleet } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { accepted, milliseconds } from '../values.ts';
import { addBundleCommands } from './incident-bundle.ts';
import { addImitationCommands } from './incident-drill.ts';
import { findIncident, timeZone } from './incident-input.ts';
import { addNoteCommands } from './incident-notes.ts';
import { wholeNumber } from './lab.ts';

export function addIncidentCommands(program: Command): void {
  const incident = program.command('incident').description('list incidents, explain them, and share them as bundles');
  const options = () => program.opts<GlobalOptions>();
  const withClient = (work: (client: EngineClient) => Promise<void>) =>
    withEngine(resolveStateDir(options().state), work);

  incident
    .command('list')
    .description('list incidents, including those that occurred while no console was running')
    .option('--cluster <name>', 'only incidents of this cluster and its hosts')
    .action((given: { cluster?: string }) =>
      withEngineToRead(resolveStateDir(options().state), async (client) => {
        const fleet = await observedFleet(client);
        const only = given.cluster === undefined ? null : findCluster(fleet, given.cluster);
        const incidents = (await client.incidents.list()).filter(
          (one) => !only || concerns(one, only.clusterId, only.nodes),
        );
        printResult(options(), { ok: true, incidents }, () =>
          incidents.length === 0 ? 'No incidents are known.' : incidentTable(incidents),
        );
      }),
    );

  incident
    .command('show')
    .argument('<id>', 'its number in the list')
    .description('show an incident with its symptoms, cause, events, actions and notes')
    .action((id: string) => withClient((client) => show(client, id, options())));

  incident
    .command('explain')
    .description('explain what happened in a period of time, where and why')
    .option('--cluster <name>', 'the cluster (default: the only one)')
    .addOption(since('15m'))
    .addOption(upTo())
    .action((given: PeriodOptions & { cluster?: string }) =>
      withClient(async (client) => {
        const period = periodOf(given);
        const { clusterId } = await observedCluster(client, given.cluster);
        const explanation = await client.causes.explain({ clusterId, ...period, timeZone: timeZone() });
        printResult(options(), { ok: true, ...explanation }, () => describe(explanation));
      }),
    );

  addImitationCommands(incident, options);
  addNoteCommands(incident, options);
  addBundleCommands(incident, options);

  incident
    .command('thresholds')
    .description('show or change when incidents are opened')
    .option(
      '--lasts-seconds <n>',
      'how long a problem must last to open an incident',
      (text) => accepted(readDuration(text, { bare: 's', min: 2000, max: 600_000, step: 1000 })) / 1000,
    )
    .option(
      '--slow-factor <n>',
      'commits count as slow at this many times their usual 99th percentile',
      wholeNumber(2, 1000),
    )
    .option(
      '--slow-floor-ms <n>',
      'commits faster than this never count as slow',
      milliseconds({ min: 1, max: 60_000 }),
    )
    .action(async (given: Partial<Thresholds>) => {
      const stateDir = resolveStateDir(options().state);
      const now = await (Object.keys(given).length === 0
        ? withEngineToRead(stateDir, (client) => client.incidents.thresholds())
        : withEngineAnew(stateDir, async (client) =>
            client.incidents.setThresholds({ ...(await client.incidents.thresholds()), ...given }),
          ));
      const slow = `${now.slowFactor} times their usual 99th percentile, and at least ${now.slowFloorMs} ms`;
      printResult(
        options(),
        { ok: true, ...now },
        () => `An incident opens after ${now.lastsSeconds} s. Commits are slow at ${slow}.`,
      );
    });
}

async function show(client: EngineClient, id: string, options: GlobalOptions): Promise<void> {
  const { incident, cluster, period } = await findIncident(client, id);
  const isToRenew = cluster !== undefined && incident.kind === 'certificates' && incident.endedAtUnixMs === null;
  const explanation = period ? await client.causes.explain({ ...period, timeZone: timeZone() }) : null;
  const { events = [], actions = [], notes = [] } = period ? await client.incidents.happenings(period) : {};
  printResult(options, { ok: true, incident, explanation, events, actions, notes }, () =>
    paragraphs([
      incidentTable([incident]),
      incident.text,
      ...(isToRenew ? hintsFor({ remedies: [wayToRenew(cluster.name, cluster.keys)] }) : []),
      ...section('Symptoms', (incident.symptoms ?? []).flatMap(symptomLines)),
      ...(cluster === undefined ? ['Its cluster is no longer in the fleet, so there are no recordings.'] : []),
      ...(explanation === null ? [] : [describe(explanation)]),
      ...section('Events', chronicle({ events, actions, notes })),
    ]),
  );
}

function incidentTable(incidents: readonly Incident[]): Lines {
  const what = ({ title, symptoms: { length } = [] }: Incident) =>
    length === 0 ? title : `${title} (and ${length} more ${length === 1 ? 'symptom' : 'symptoms'})`;
  return table(
    ['id', 'began', 'lasted', 'level', 'what'],
    incidents.map((one) => [one.incidentId, formatTime(one.beganAtUnixMs), lasted(one), one.level, what(one)]),
  );
}

function lasted({ beganAtUnixMs, endedAtUnixMs, isEndKnown }: Symptom): string {
  if (endedAtUnixMs === null) return 'open';
  return `${isEndKnown ? '' : 'at least '}${formatDuration(endedAtUnixMs - beganAtUnixMs)}`;
}

function symptomLines(symptom: Symptom): string[] {
  return [`${formatTime(symptom.beganAtUnixMs)}  ${symptom.title} (${lasted(symptom)})`, `  ${symptom.text}`];
}

function chronicle({ events, actions, notes }: Pick<Happenings, 'events' | 'actions' | 'notes'>): string[] {
  return [
    ...events.map(({ atUnixMs, subject, text }) => [atUnixMs, `${subject} ${text}`] as const),
    ...actions.map(
      ({ startedAtUnixMs, who, title, result }) => [startedAtUnixMs, `${who}: ${title} (${result})`] as const,
    ),
    ...notes.map(({ atUnixMs, noteId, who, text }) => [atUnixMs, `note ${noteId} by ${who}: ${text}`] as const),
  ]
    .sort(([a], [b]) => a - b)
    .map(([atUnixMs, text]) => `${formatTime(atUnixMs)}  ${text}`);
}

function describe({ sentence, causes, ruledOut, notKnown, remedies }: Explanation): Lines {
  return paragraphs([
    sentence,
    ...section('Causes', causes.filter(({ explains }) => explains !== false).flatMap(causeLines)),
    ...section('Also in this period', causes.filter(({ explains }) => explains === false).flatMap(causeLines)),
    ...section(
      'Ruled out',
      ruledOut.map(({ title, text }) => `${title}: ${text}`),
    ),
    ...section('Not known', [...notKnown, ...hintsFor({ remedies })]),
  ]);
}

function causeLines({ title, text, evidence, nextStep, remedies }: Finding): string[] {
  const todo = nextStep === undefined ? [] : [`What to do: ${nextStep}`, ...hintsFor({ remedies })];
  return [`${title}: ${text}`, ...[...evidence.map((one) => one.text), ...todo].map((line) => `  ${line}`)];
}

function section(title: string, lines: readonly string[]): Lines[] {
  return lines.length === 0 ? [] : [[title, lines.map((line) => `  ${line}`)]];
}
