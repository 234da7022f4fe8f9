/**
 * Removes key names, secrets, and people's commands with their output from what a viewer receives. The gate passes
 * every answer, every value of a stream and every failure through here. The rules are about fields and records, not
 * about calls, so they also apply where a new call returns a known record.
 */
import type { DrillReport } from '../contract/drills/drills.ts';
import type { IncidentExplanation } from '../contract/incidents/causes.ts';
import type { AlertsView } from '../contract/model/alert-view.ts';
import type { AuditEntry } from '../contract/state/audit.ts';
import { parseDrill, roleForDrill } from './drills/file/drill-file.ts';
import { withDeclaredTexts } from './incidents/bundles/pure/audit-texts.ts';
import { WITHHELD } from '../shared/declared-strings.ts';
import { placeholders, wordPattern } from './incidents/bundles/pure/placeholders.ts';
import { withoutSecrets } from './state/audit/pure/secrets.ts';
import { tryOrNull } from './state/basics/attempt.ts';
import { currentPerson } from './state/computer/person.ts';

/** Text that a program has printed, or that somebody has typed for one. */
const WITHHELD_FIELDS = new Set(['command', 'undo', 'stderr', 'nodeErrors', 'startedAs', 'accessKey']);
/** Sentences cannot be found in markup, so its source must pass `shownToCaller`. */
const MARKUP_FIELDS = new Set(['html', 'junit', 'svg']);

/** How sentences quote the commands of drills. Stored events and the entries of other consoles have these forms too. */
const commandForms: readonly (readonly [RegExp, string])[] = [
  [/^([^"]*)".*" on (?=[a-z0-9])/s, `$1"${WITHHELD}" on `],
  [/\b(\d+\. run) .*/s, `$1 ${WITHHELD}`],
  [/^(\S+ (?:ran|is running)): .*/s, `$1: ${WITHHELD}`],
  [/\b(used sudo to run) [^\s]*[^\s.]( \(through \S+\))?/, `$1 ${WITHHELD}`],
  [/(exit code \w+(?: \(timed out\))?|terminated by a signal): .*/s, `$1: ${WITHHELD}`],
  [/(succeeds|before the first fault|after healing) \(.*\)/s, '$1'],
];

/** Each kind of record is recognised by a field that only it has. */
const recordRules: Readonly<Record<string, (record: never) => object>> = {
  commands(entry: AuditEntry): AuditEntry {
    const declared = withDeclaredTexts(entry, { keyNames: false, replaceAddresses: false });
    return { ...declared, steps: declared.steps.map(withoutDetail), commands: [] };
  },
  // Even the host name in a receiver's URL may be its secret.
  receivers: (alerts: AlertsView): AlertsView => ({
    ...alerts,
    receivers: alerts.receivers.map((receiver) => Object.assign({}, receiver, { target: WITHHELD })),
  }),
  // An operation's step.
  progressRatio: withoutDetail,
  // A probe of a drill.
  outages: (probe: { outages: unknown }) =>
    Array.isArray(probe.outages)
      ? { ...probe, outages: probe.outages.map((outage: object) => Object.assign({}, outage, { detail: WITHHELD })) }
      : probe,
  clientWays: (report: DrillReport): DrillReport => ({
    ...report,
    text: tryOrNull(() => roleForDrill(parseDrill(report.text, ''))) === 'operator' ? report.text : WITHHELD,
    incidents: report.incidents?.map((incident) => Object.assign({}, incident, { text: WITHHELD })),
  }),
};

function withoutDetail<Step extends object>(step: Step): Step {
  return { ...step, detail: null };
}

/** Returns the filter for one answer or one stream. It gives a key the same placeholder each time. */
export function createViewerFilter(): <Value>(value: Value) => Value {
  const keyName = placeholders((number) => `[key ${number}]`);
  /** Most of a stream's value is the same objects as before. */
  const filtered = new WeakMap<object, unknown>();

  const filter = (value: unknown, keys: RegExp | null): unknown => {
    if (typeof value === 'string') return withoutPrivateText(keys ? value.replace(keys, keyName) : value);
    if (typeof value !== 'object' || value === null) return value;
    return filtered.getOrInsertComputed(value, () =>
      Array.isArray(value) ? value.map((item) => filter(item, keys)) : filterRecord(value, keys),
    );
  };
  const filterRecord = (given: object, outerKeys: RegExp | null) => {
    const { keyNames, ...record } = given as Pick<IncidentExplanation, 'keyNames'>;
    const keys = keyNames ? wordPattern(keyNames, { before: String.raw`(?<![\w-])`, after: '' }) : outerKeys;
    const rule = Object.entries(recordRules).find(([field]) => field in record)?.[1];
    const fields = Object.entries(rule?.(record as never) ?? record).map(([field, value]: [string, unknown]) => {
      if (typeof value !== 'string' || value === '') return [field, filter(value, keys)];
      if (field === 'prefix') return [field, keyName(value)];
      if (WITHHELD_FIELDS.has(field)) return [field, WITHHELD];
      return [field, MARKUP_FIELDS.has(field) ? value : filter(value, keys)];
    });
    return Object.fromEntries(fields) as object;
  };
  return <Value>(value: Value) => filter(value, null) as Value;
}

function withoutPrivateText(text: string): string {
  return withoutSecrets(commandForms.reduce((rest, [form, by]) => rest.replace(form, by), text));
}

/** For data that a handler searches or draws before it answers, which the gate would see too late. */
export function shownToCaller<Value>(value: Value): Value {
  return currentPerson()?.role === 'viewer' ? createViewerFilter()(value) : value;
}
