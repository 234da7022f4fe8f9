/** Removes from a bundle what must not leave this computer. */
import type { AuditEntry } from '../../../../contract/state/audit.ts';
import type { IncidentBundle } from '../../../../contract/incidents/bundle.ts';
import type { JournalEntry } from '../../../../contract/monitoring/journal.ts';
import { REDACTED, SECRET_NAME_PATTERN, withoutSecrets } from '../../../state/audit/pure/secrets.ts';

/** Any program can log a secret in any form: sudo logs whole command lines. So only these programs' lines are kept. */
const HARMLESS_PROGRAMS =
  /^(kernel|systemd(-(oomd|timesyncd|networkd|journald|shutdown|fsck))?|chronyd|ntpd|smartd|mdadm|earlyoom|rasdaemon)$/;
/** The kernel's audit lines and systemd's transient units quote command lines. */
const QUOTES_A_COMMAND =
  /\baudit\b|command line|\brun-[\w-]+\.(service|scope)|^Start(ed|ing) (\S+ - )?(\[systemd-run\] )?\//i;

/** `replace` is applied to every text, after its secrets were removed. */
export function redactBundle(bundle: IncidentBundle, replace: (text: string) => string): IncidentBundle {
  const journal = bundle.journal.filter(isHarmless);
  const dropped = bundle.journal.length - journal.length;
  const notice = `Host logs: other programs may log secrets. Lines omitted: ${dropped}.`;
  const actions = bundle.actions.map((entry) => withoutData(entry, bundle.keyNames));
  const missing = dropped === 0 ? bundle.missing : [...bundle.missing, notice];
  const clean = (text: string) => replace(withoutSecrets(text));
  return mapTexts({ ...bundle, journal, actions, missing }, clean, '') as IncidentBundle;
}

function isHarmless({ sourceId, identifier, line }: JournalEntry): boolean {
  return sourceId.startsWith('n-') || (HARMLESS_PROGRAMS.test(identifier ?? '') && !QUOTES_A_COMMAND.test(line));
}

/** Generic titles for the kinds of audit entry whose own titles may name keys. */
const TITLES_WITHOUT_KEYS = new Map([
  ['keyPut', 'Write a key'],
  ['keyDelete', 'Delete a key'],
  ['keyRestore', 'Restore a key'],
  ['keysImportFile', 'Import keys'],
  ['keysUndo', 'Undo key changes'],
  ['leaseRevoke', 'Revoke a lease'],
]);

/**
 * The outcome of a write holds the value's digest, from which a short value can be guessed. A failure's advice may name
 * keys and this computer's files. Another console's outcome may name machines that this console does not know.
 */
function withoutData(whole: AuditEntry, keyNames: boolean): AuditEntry {
  const outcome = whole.isOfOtherConsole ? null : whole.outcome;
  const entry = { ...whole, outcome, nextStep: undefined, remedies: undefined };
  const title = TITLES_WITHOUT_KEYS.get(entry.kind);
  if (title === undefined) return entry;
  return keyNames ? { ...entry, outcome: null } : { ...entry, title, outcome: null, why: null };
}

/** These fields hold fixed words or ids. They must not be replaced even if a host has the same name. */
const FIXED_FIELD = /^(format|kind|level|state|result|verdict|foundIn|told|position|signature)$|Ids?$/;

function mapTexts(value: unknown, clean: (text: string) => string, field: string): unknown {
  if (typeof value === 'string')
    return FIXED_FIELD.test(field) ? value : SECRET_NAME_PATTERN.test(field) ? REDACTED : clean(value);
  if (typeof value !== 'object' || value === null) return value;
  // Most of a bundle is numbers, so lists and objects without text are not copied.
  if (field !== 'series' && !hasText(value)) return value;
  if (Array.isArray(value)) return value.map((item) => mapTexts(item, clean, field));
  // The keys of series contain mount points.
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [field === 'series' ? clean(key) : key, mapTexts(item, clean, key)]),
  );
}

function hasText(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'string';
  return 'series' in value || Object.values(value).some(hasText);
}
