/** The columns of the tables that both the console and the command line show. */
import { formatBytes } from '../../cluster-node/shared/contract/common/wording.ts';
import type { ListedCertificate } from '../contract/keys/users.ts';
import { certificateLabel, certificateStateLabels } from '../contract/keys/user-words.ts';
import type { ClusterAdoption } from '../contract/changes/adoption.ts';
import { type AuditEntry, auditResultOf } from '../contract/state/audit.ts';
import { describeAuthor } from '../contract/model/authors.ts';
import {
  type DrillOutcome,
  type DrillExpectation,
  expectationLabel,
  expectationTitle,
} from '../contract/drills/drills.ts';
import type { KeySize, KeySizes } from '../contract/keys/key-search.ts';
import type { RecoveredNode } from '../contract/changes/recovery.ts';
import type { TableColumns } from '../contract/basics/table-columns.ts';

export const utcDay = (unixMs: number): string => new Date(unixMs).toISOString().slice(0, 10);
export const formatInSeconds = (ms: number): string => `${(ms / 1000).toFixed(3)} s`;

export const auditColumns = {
  when: (one) => new Date(one.startedAtUnixMs).toISOString(),
  who: describeAuthor,
  what: (one) => one.title,
  target: (one) => one.cluster ?? one.host ?? '',
  result: auditResultOf,
  commands: (one) => (one.isOfOtherConsole ? null : one.commands.length),
  why: (one) => one.why ?? '',
} satisfies TableColumns<AuditEntry>;

export const adoptedNodeColumns = {
  node: (one) => one.name,
  address: (one) => one.address,
  host: (one) => (one.hostId === null ? `${one.host} will be added to the fleet` : one.host),
  state: (one) => ({ seen: 'found', absent: 'missing', unknown: 'unknown: host not reached' })[one.state],
} satisfies TableColumns<ClusterAdoption['members'][number]>;

export const recoveredNodeColumns = {
  node: (one) => one.name,
  host: (one) => one.host,
  afterwards: (one) => (one.survives ? 'serves' : one.staysMember ? 'not started' : 'former member'),
  disk: (one) => one.found,
} satisfies TableColumns<RecoveredNode>;

export const certificateColumns = {
  certificate: certificateLabel,
  until: ({ validity }) => validity && utcDay(validity.untilUnixMs),
  state: (one) => certificateStateLabels[one.state],
  file: (one) => one.path,
} satisfies TableColumns<ListedCertificate>;

export const expectationColumns: TableColumns<DrillExpectation> = {
  expectation: (one) => expectationTitle(one.name),
  expected: (one) => one.wanted,
  observed: (one) => one.seen,
  met: (one) => expectationLabel(one.holds),
};

export const drillStepColumns: TableColumns<DrillOutcome['steps'][number]> = {
  at: (one) => formatInSeconds(one.startedAtMs),
  step: (one) => one.step,
  outcome: (one) => one.outcome,
};

/** Only the row of a single folder has a `prefix`. */
export type KeySizeRow = KeySize & { readonly name: string; readonly prefix?: string };

export function keySizeRows({ folders, otherFolders, loose }: KeySizes): KeySizeRow[] {
  return [
    ...folders.map((one) => ({ ...one, name: one.prefix })),
    { ...otherFolders, name: '(other prefixes)' },
    { ...loose, name: '(keys at this level)' },
  ].filter(({ keys }) => keys > 0);
}

export const keySizeColumns = {
  prefix: (one) => one.name,
  keys: (one) => one.keys,
  size: (one) => formatBytes(one.bytes),
} satisfies TableColumns<KeySizeRow>;
