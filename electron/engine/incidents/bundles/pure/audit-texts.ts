/**
 * An audit entry's sentences name whatever its operation was about, so its kind declares what they may contain. The
 * sentences of a kind that is not declared here are withheld.
 */
import { operationSchema } from '../../../../contract/model/model.ts';
import type { AuditEntry } from '../../../../contract/state/audit.ts';
import type { RedactionOptions } from './redactor.ts';

interface Declaration {
  /** `values`: keys, and in the outcome a value's digest, from which a short value can be guessed. */
  readonly names: 'values' | 'keys' | 'clients' | 'services';
  /** Stands in for the entry's own title. */
  readonly title: string;
}

/** These kinds name more than the fleet's machines. */
const SENSITIVE_KINDS = new Map<string, Declaration>([
  ['keyPut', { names: 'values', title: 'Write a key' }],
  ['keyDelete', { names: 'values', title: 'Delete a key' }],
  ['keyRestore', { names: 'values', title: 'Restore a key' }],
  ['keysImportFile', { names: 'values', title: 'Import keys' }],
  ['keysExportFile', { names: 'keys', title: 'Export keys' }],
  ['keysUndo', { names: 'values', title: 'Undo key changes' }],
  ['leaseRevoke', { names: 'values', title: 'Revoke a lease' }],
  ['roleAdd', { names: 'keys', title: 'Add a role' }],
  ['roleGrant', { names: 'keys', title: 'Grant a permission to a role' }],
  ['roleRevoke', { names: 'keys', title: 'Revoke a permission from a role' }],
  ['roleDelete', { names: 'clients', title: 'Delete a role' }],
  ['userAdd', { names: 'clients', title: 'Add a user' }],
  ['userDelete', { names: 'clients', title: 'Delete a user' }],
  ['userPassword', { names: 'clients', title: "Change a user's password" }],
  ['userRoles', { names: 'clients', title: "Change a user's roles" }],
  ['certificateIssue', { names: 'clients', title: 'Issue a certificate for a user' }],
  ['clientLimit', { names: 'clients', title: 'Change a client limit' }],
  ['personAdd', { names: 'clients', title: 'Add a person' }],
  ['personLink', { names: 'clients', title: 'Make a sign-in link' }],
  ['personRole', { names: 'clients', title: "Change a person's role" }],
  ['personRemove', { names: 'clients', title: 'Remove a person' }],
  ['signIn', { names: 'clients', title: 'Sign in' }],
  ['signOut', { names: 'clients', title: 'Sign out' }],
  ['dutiesChange', { names: 'services', title: 'Change the alerts, backups or proxy' }],
  ['alertsTest', { names: 'services', title: 'Test the alerts' }],
]);

const GAP = 'Entries before this one may be missing.';

const OPERATION_KINDS = new Set<string>(operationSchema.shape.kind.options);
/** These kinds name only the fleet's machines, unless they are listed above. */
const MACHINE_KINDS = new Set([
  ...OPERATION_KINDS,
  ...'authEnable authDisable caRequest caImport caRemove clusterAdopt clusterConfigure clusterFreeze keysExport'.split(
    ' ',
  ),
  ...'keysImport hostAdd hostKeyTrust hostLabel hostRemove hostWay operationStop portsUnwatch terminal'.split(' '),
]);

/** null: the entry's own sentences may be shown. */
function substituteTitle(kind: string, { keyNames, replaceAddresses }: RedactionOptions): string | null {
  const declared = SENSITIVE_KINDS.get(kind);
  if (declared === undefined) return MACHINE_KINDS.has(kind) ? null : kind;
  const isAboutKeys = declared.names === 'values' || declared.names === 'keys';
  return (isAboutKeys ? !keyNames : replaceAddresses) ? declared.title : null;
}

/** A failure may quote a lockout, and so name clients that no field of the bundle declares. */
const isFailureWithheld = ({ result }: AuditEntry, { replaceAddresses }: RedactionOptions) =>
  replaceAddresses && result === 'failed';

/** For the summary of an audit entry that explanations use. */
export function withDeclaredTitle<Act extends Pick<AuditEntry, 'kind' | 'title' | 'why'>>(
  act: Act,
  options: RedactionOptions,
): Act {
  const title = substituteTitle(act.kind, options);
  return title === null ? act : { ...act, title, why: null };
}

/**
 * A failure's advice may name keys and this computer's files. Another console's outcome may name machines that this
 * console does not know.
 */
export function withDeclaredTexts(whole: AuditEntry, options: RedactionOptions): AuditEntry {
  const entry = { ...withDeclaredTitle(whole, options), nextStep: undefined, remedies: undefined };
  if (substituteTitle(whole.kind, options) !== null)
    return { ...entry, outcome: null, gap: entry.gap && GAP, steps: [], commands: [] };
  if (isFailureWithheld(whole, options)) {
    const steps = whole.steps.map((step) => (step.state === 'failed' ? { ...step, detail: null } : step));
    return { ...entry, outcome: null, steps };
  }
  const hasOutcome = !whole.isOfOtherConsole && SENSITIVE_KINDS.get(whole.kind)?.names !== 'values';
  return hasOutcome ? entry : { ...entry, outcome: null };
}

/** The timeline and the charts' marks quote operations. Maps each withheld sentence to its substitute. */
export function withheldPhrases(entries: readonly AuditEntry[], options: RedactionOptions): Map<string, string> {
  return new Map(
    entries.flatMap((entry): [string, string][] => {
      const { kind, title, outcome } = entry;
      if (!OPERATION_KINDS.has(kind)) return [];
      const substitute = substituteTitle(kind, options);
      if (substitute === null) return isFailureWithheld(entry, options) ? [[outcome ?? '', `${title} (failed)`]] : [];
      return [
        [title, substitute],
        [outcome ?? '', `${substitute} (ended)`],
      ];
    }),
  );
}
