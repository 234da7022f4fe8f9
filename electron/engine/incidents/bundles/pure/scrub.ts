/** Removes from a bundle's parts what must not leave this computer. */
import * as z from 'zod';
import { stringOf } from '../../../../../cluster-node/shared/contract/common/string-kinds.ts';
import { riskSchema } from '../../../../contract/changes/risks.ts';
import { type BundleRecords, bundleRecordsSchema, type IncidentBundle } from '../../../../contract/incidents/bundle.ts';
import { type DatedChange, type IncidentFacts, incidentFactsSchema } from '../../../../contract/incidents/causes.ts';
import type { Incident } from '../../../../contract/incidents/incidents.ts';
import type { JournalEntry } from '../../../../contract/monitoring/journal.ts';
import { withDeclaredTexts, withDeclaredTitle, withheldPhrases } from './audit-texts.ts';
import { createRedactor, type Declared, type RedactionOptions } from './redactor.ts';

/** Any program can log a secret in any form: sudo logs whole command lines. So only these programs' lines are kept. */
const HARMLESS_PROGRAMS =
  /^(kernel|systemd(-(oomd|timesyncd|networkd|journald|shutdown|fsck))?|chronyd|ntpd|smartd|mdadm|earlyoom|rasdaemon)$/;
/** The kernel's audit lines and systemd's transient units quote command lines. */
const QUOTES_A_COMMAND =
  /\baudit\b|command line|\brun-[\w-]+\.(service|scope)|^Start(ed|ing) (\S+ - )?(\[systemd-run\] )?\//i;

const previewSchema = z.object({ risks: z.array(riskSchema) });

interface BundleParts {
  readonly records: BundleRecords;
  readonly facts: IncidentFacts;
  readonly attachments: readonly (Declared & { readonly name: string })[];
  /** Further names of machines that sentences may mention. */
  readonly machines: string[];
}

interface RedactedParts {
  readonly records: BundleRecords;
  /** Explanations that are made from these facts need no redaction of their own. */
  readonly facts: IncidentFacts;
  readonly attachments: IncidentBundle['attachments'];
}

export function redactBundleParts(parts: BundleParts, options: RedactionOptions): RedactedParts {
  const acts = parts.facts.acts.map((act) => withDeclaredTitle(act, options));
  const changes = parts.facts.changes && {
    ...parts.facts.changes,
    found: parts.facts.changes.found.map((change) => withDeclaredOperation(change, options)),
  };
  const facts = { schema: incidentFactsSchema, value: { ...parts.facts, acts, changes } };
  const phrases = new Map([
    ...withheldPhrases(parts.records.actions, options),
    ...(options.replaceAddresses ? withheldLockouts(parts.attachments) : []),
  ]);
  const records = { schema: bundleRecordsSchema, value: shareableRecords(parts.records, options, phrases) };
  const machines = { schema: z.array(stringOf('address')), value: parts.machines };
  const redact = createRedactor(options, [facts, records, machines, ...parts.attachments], phrases);
  return {
    records: redact(records),
    facts: redact(facts),
    attachments: parts.attachments.map((one) => ({
      name: redact({ schema: stringOf('name'), value: one.name }),
      content: redact(one),
    })),
  };
}

function withDeclaredOperation(change: DatedChange, options: RedactionOptions): DatedChange {
  if (change.operation === undefined) return change;
  const { title } = withDeclaredTitle({ kind: change.operation.kind, title: change.text, why: null }, options);
  return { ...change, text: title };
}

/** A plan's lockouts name clients that no field of the bundle may declare. Maps each sentence to its substitute. */
function withheldLockouts(attachments: readonly Declared[]): [string, string][] {
  return attachments
    .flatMap(({ value }) => previewSchema.safeParse(value).data?.risks ?? [])
    .filter(({ kind }) => kind === 'lockout')
    .map(({ text }) => [text, 'This change would refuse clients.']);
}

function shareableRecords(
  records: BundleRecords,
  options: RedactionOptions,
  phrases: ReadonlyMap<string, string>,
): BundleRecords {
  const journal = records.journal.filter(isHarmless);
  const dropped = records.journal.length - journal.length;
  const notice = `Host logs: other programs may log secrets. Lines omitted: ${dropped}.`;
  return {
    ...records,
    journal,
    // An event splits an operation's outcome after its first word.
    events: records.events.map((event) => {
      const subject = phrases.get(`${event.subject} ${event.text}`);
      return subject === undefined ? event : { ...event, subject, text: '' };
    }),
    actions: records.actions.map((entry) => withDeclaredTexts(entry, options)),
    incidents: options.replaceAddresses ? records.incidents.map(withoutCertificateName) : records.incidents,
    missing: dropped === 0 ? records.missing : [...records.missing, notice],
  };
}

function isHarmless({ sourceId, identifier, line }: JournalEntry): boolean {
  return sourceId.startsWith('n-') || (HARMLESS_PROGRAMS.test(identifier ?? '') && !QUOTES_A_COMMAND.test(line));
}

/** An incident about a client's certificate has the client's name at the end of its key, and in its title and text. */
function withoutCertificateName(incident: Incident): Incident {
  const prefix = `certificates/${incident.clusterId}/`;
  if (!incident.key.startsWith(prefix)) return incident;
  return {
    ...incident,
    key: `${prefix}${incident.incidentId}`,
    title: "A client's certificate needed renewal",
    text: "This bundle does not contain the client's name.",
  };
}
