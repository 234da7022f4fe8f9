/** What went wrong, and why. */
import { pluralize } from '../../../cluster-node/shared/contract/common/wording.ts';
import { lastErrorLines } from '../../../cluster-node/shared/contract/common/last-error.ts';
import { auditResultOf } from '../../contract/state/audit.ts';
import { describeAuthor } from '../../contract/model/authors.ts';
import type { IncidentExplanation } from '../../contract/incidents/causes.ts';
import { fromJsonDiffs } from '../../contract/basics/json-diff.ts';
import {
  concernsCluster,
  type PeriodActivity,
  isExplainableIncident,
  type Incident,
  periodAroundIncident,
  type Symptom,
  effectEndOf,
} from '../../contract/incidents/incidents.ts';
import { parseDurationInput } from '../../contract/basics/quantities.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { describeIncidentDuration, postMortemMarkdown } from '../../shared/post-mortem.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { withEngineCreatingStateDir, withReadOnlyEngine } from '../starting/with-engine.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { joinParagraphs } from '../printing/lines.ts';
import { awaitObservedCluster, awaitObservedClusters } from '../running/observed.ts';
import {
  parsedNumberOrThrow,
  parseTimeOption,
  clusterOption,
  millisecondsParser,
  periodFromOptions,
  periodOptions,
  integerParser,
} from '../parsing/options.ts';
import { formatTable } from '../printing/table.ts';
import { incidentReport } from './incident-report.ts';
import { incidentDetails, incidentSections, textSection, incidentSummary } from './incident-text.ts';

const formOptions = {
  '--details': 'also print all events, and the causes that were ruled out',
  '--markdown': 'print the report as Markdown, for example for a ticket',
} as const;
type Form = GlobalOptions & { readonly markdown?: boolean | undefined; readonly details?: boolean | undefined };

function refuseTwoForms({ markdown, json }: Form): void {
  if (markdown && json) throw new UsageError('specify either --markdown or --json');
}

async function asMarkdown(
  client: EngineClient,
  explanation: IncidentExplanation,
  about: { cluster: string; incident?: Incident },
) {
  const { members = [] } =
    (await client.history.coverage()).find((one) => one.clusterId === explanation.clusterId) ?? {};
  return postMortemMarkdown(explanation, { ...about, members, timeZone: localTimeZone() });
}

export const incidentCommands = [
  defineCommandGroup('incident', 'list incidents, explain them, and export diagnostic bundles'),
  defineCommand('incident list', {
    about: 'list incidents and their IDs, including incidents that occurred while no console was running',
    options: { '--cluster <name>': 'list only the incidents of this cluster and its hosts' },
    engine: 'reading',
    async run(given, client) {
      const clusters = await awaitObservedClusters(client, given.cluster);
      const only = given.cluster === undefined ? undefined : clusters[0];
      const all = await client.incidents.list({ clusterId: only?.clusterId });
      const incidents = all.filter((one) => !only || concernsCluster(one, only.clusterId, only.nodes));
      const unsearched = (await client.incidents.unsearched()).filter(
        (one) => !only || one.clusterId === only.clusterId,
      );
      const gaps = unsearched.map(({ clusterId, fromUnixMs, toUnixMs, text }) => {
        const name = clusters.find((one) => one.clusterId === clusterId)?.name ?? clusterId;
        return `  ${name}, ${formatZonedTime(fromUnixMs)} to ${formatZonedTime(toUnixMs)}: ${text}`;
      });
      // The remaining nodes have recorded every outage, so a replacement is no reason for a warning.
      const isSearched = unsearched.every(({ reason }) => reason === 'removed');
      printResult(given, { incidents, unsearched }, () =>
        joinParagraphs([
          formatTable(incidents, incidentColumns) ??
            (isSearched ? 'No incidents are known.' : 'No incidents were found in the periods that could be searched.'),
          isSearched ? (unsearched[0]?.text ?? []) : ['Incidents may be missing from these periods:', ...gaps],
        ]),
      );
    },
  }),
  defineCommand('incident show <id>', {
    about: "show an incident's cause, what to do, its timeline and the evidence",
    options: formOptions,
    isOnDemand: true,
    prepare: refuseTwoForms,
    run: (given, client) => show(client, given.id, given),
  }),
  defineCommand('incident explain', {
    about: 'explain what happened during a period, where it happened and why',
    options: { ...clusterOption, ...periodOptions('15m'), ...formOptions },
    prepare: refuseTwoForms,
    async run(given, client) {
      const period = periodFromOptions(given);
      const { clusterId, name, nodes } = await awaitObservedCluster(client, given.cluster);
      const explanation = await client.causes.explain({ clusterId, ...period, timeZone: localTimeZone() });
      const markdown = given.markdown ? await asMarkdown(client, explanation, { cluster: name }) : null;
      if (given.json || given.markdown || given.details)
        return printResult(given, explanation, () => markdown ?? incidentDetails(explanation));
      const incidents = (await client.incidents.list({ clusterId })).filter((one) =>
        concernsCluster(one, clusterId, nodes),
      );
      printResult(given, explanation, () => incidentSummary(explanation, incidents));
    },
  }),
  defineCommand('incident note <text>', {
    about:
      'attach a note to a point in time; the note appears in the incidents and diagnostic bundles that cover that time',
    options: {
      ...clusterOption,
      '--at <time>': {
        about: 'time of the note: a relative time (15m), a time of day (14:02), or a date and time',
        default: 'now',
      },
    },
    prepare: ({ at }) => parseTimeOption('--at', at),
    async run(given, client, atUnixMs) {
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      const note = await client.incidents.addNote({ clusterId, atUnixMs, text: given.text });
      printResult(given, { note }, () => `Note ${note.noteId} is attached to ${formatZonedTime(atUnixMs)}.`);
    },
  }),
  defineCommand('incident remove-note <id>', {
    about: 'remove a note by its ID, as printed by "incident show"',
    async run(given, client) {
      await client.incidents.removeNote({ noteId: given.id });
      printResult(given, {}, () => `Note ${given.id} was removed, if it existed.`);
    },
  }),
  defineCommand('incident thresholds', {
    about: 'show or change the thresholds for opening incidents',
    options: {
      '--lasts-seconds <n>': {
        about: 'how long a problem must last before an incident is opened',
        parse: (text: string) =>
          parsedNumberOrThrow(parseDurationInput(text, { bare: 's', min: 2000, max: 600_000, step: 1000 })) / 1000,
      },
      '--slow-factor <n>': {
        about: 'treat commits as slow when their p99 latency is this many times its usual value',
        parse: integerParser(2, 1000),
      },
      '--slow-floor-ms <n>': {
        about: 'never treat commits as slow if their latency is below this value',
        parse: millisecondsParser({ min: 1, max: 60_000 }),
      },
    },
    engine: 'none',
    async run(given) {
      const change = async (client: EngineClient) => {
        const { lastsSeconds, slowFactor, slowFloorMs } = { ...(await client.incidents.thresholds()), ...given };
        return client.incidents.setThresholds({ lastsSeconds, slowFactor, slowFloorMs });
      };
      const now = await (given.flags.length > 0
        ? withEngineCreatingStateDir(given, change)
        : withReadOnlyEngine(given, (client) => client.incidents.thresholds()));
      const slow = `${now.slowFactor} times their usual 99th percentile, and at least ${now.slowFloorMs} ms`;
      printResult(given, now, () => `An incident opens after ${now.lastsSeconds} s. Commits count as slow at ${slow}.`);
    },
  }),
];

export const localTimeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Asks no host. undefined: the incident has no cluster, or no search has found it yet. */
async function clusterOfIncident(client: EngineClient, id: string): Promise<string | undefined> {
  const { clusters } = await client.fleet.get();
  for await (const stored of fromJsonDiffs<Incident[]>(await client.incidents.changes())) {
    const incident = stored.find(({ incidentId }) => String(incidentId) === id);
    return incident && clusters.find(({ clusterId, nodes }) => concernsCluster(incident, clusterId, nodes))?.clusterId;
  }
  return undefined;
}

/** The result has a `period` if flight records can explain the incident. Throws UsageError. */
export async function findIncident(client: EngineClient, id: string) {
  const only = await clusterOfIncident(client, id);
  const clusters = await awaitObservedClusters(client, only);
  const { atUnixMs } = await client.fleet.get();
  const known = await client.incidents.list({ clusterId: only });
  const incident = known.find(({ incidentId }) => String(incidentId) === id);
  if (incident === undefined) throw new UsageError(`there is no incident "${id}". For a list: synod incident list`);
  const cluster = clusters.find(({ clusterId, nodes }) => concernsCluster(incident, clusterId, nodes));
  const period = cluster &&
    isExplainableIncident(incident) && {
      clusterId: cluster.clusterId,
      ...periodAroundIncident(incident, atUnixMs, known),
    };
  return { incident, cluster, period };
}

async function show(client: EngineClient, id: string, options: Form): Promise<void> {
  const { incident, cluster, period } = await findIncident(client, id);
  const isOfOwnCertificates =
    incident.kind === 'certificates' && incident.lead?.condition !== 'clientCertificateExpiring';
  const isToRenew = cluster !== undefined && isOfOwnCertificates && incident.endedAtUnixMs === null;
  const explanation =
    (await client.causes.postMortem({ incidentId: incident.incidentId, timeZone: localTimeZone() }))?.explanation ??
    null;
  if (options.markdown) {
    if (!explanation) throw new UsageError(`the flight records contain no data for incident ${id}. Omit --markdown`);
    const markdown = await asMarkdown(client, explanation, {
      cluster: cluster?.name ?? explanation.clusterId,
      incident,
    });
    return printResult(options, {}, () => markdown);
  }
  const { events = [], actions = [], notes = [] } = period ? await client.incidents.activity(period) : {};
  const renewal = isToRenew ? [{ kind: 'rotateCertificates', cluster: cluster.name } as const] : [];
  const symptoms = (incident.symptoms ?? []).flatMap(symptomLines);
  const unrecorded =
    cluster === undefined && explanation === null
      ? ["The incident's cluster is no longer in the fleet, so there are no recordings."]
      : [];
  const full = () =>
    joinParagraphs([
      formatTable([incident], incidentColumns) ?? [],
      [incident.text, ...(explanation ? [] : lastErrorLines(incident))],
      ...remedyHintsFor({ remedies: renewal }),
      ...textSection('Symptoms', symptoms),
      ...unrecorded,
      ...(explanation === null
        ? []
        : [incidentDetails(options.details ? explanation : { ...explanation, ruledOut: [] })]),
      ...textSection('Events', chronicle({ events, actions, notes })),
    ]);
  const remedies = isToRenew || !cluster ? renewal : [{ kind: 'showStatus', cluster: cluster.name } as const];
  const more = options.details
    ? {
        ...(explanation && { 'Ruled out': incidentSections(explanation)['Ruled out'] }),
        Symptoms: symptoms,
        Events: chronicle({ events, actions, notes }),
      }
    : { 'Actions and notes': chronicle({ events: [], actions, notes }) };
  printResult(options, { incident, explanation, events, actions, notes }, () => ({
    ...incidentReport({ incident, explanation, remedies, more }, Date.now()),
    notes: unrecorded,
    full,
  }));
}

const incidentColumns: TableColumns<Incident> = {
  id: (one) => one.incidentId,
  started: (one) => formatZonedTime(one.beganAtUnixMs),
  lasted,
  level: (one) => one.level,
  what: ({ title, symptoms }) =>
    symptoms?.length ? `${title} (and ${pluralize(symptoms.length, 'more symptom')})` : title,
  cause: ({ cause }) => cause?.text ?? '',
};

function lasted(symptom: Symptom): string {
  return effectEndOf(symptom) === null ? 'open' : describeIncidentDuration(symptom, symptom.seenAtUnixMs);
}

function symptomLines(symptom: Symptom): string[] {
  return [`${formatZonedTime(symptom.beganAtUnixMs)}  ${symptom.title} (${lasted(symptom)})`, `  ${symptom.text}`];
}

function chronicle({ events, actions, notes }: Pick<PeriodActivity, 'events' | 'actions' | 'notes'>): string[] {
  return [
    ...events.map(({ atUnixMs, subject, text }) => [atUnixMs, `${subject} ${text}`] as const),
    ...actions.map(
      (one) => [one.startedAtUnixMs, `${describeAuthor(one)}: ${one.title} (${auditResultOf(one)})`] as const,
    ),
    ...notes.map(({ atUnixMs, noteId, who, text }) => [atUnixMs, `note ${noteId} by ${who}: ${text}`] as const),
  ]
    .sort(([a], [b]) => a - b)
    .map(([atUnixMs, text]) => `${formatZonedTime(atUnixMs)}  ${text}`);
}
