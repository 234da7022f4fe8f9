/** Reads and changes a cluster's operation lock and record on one host. */
import * as z from 'zod';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import type { ReadOnlyShellScript, HostShellScript } from '../../../hosts/port/script.ts';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import type { CommandLog } from '../../../state/audit/command-log.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { ApplyContext, ClusterContext } from '../../install/host/context.ts';
import { hostPathsOf } from '../../install/host/inspect-host.ts';
import {
  readClusterRecordScript,
  NO_FLOCK_EXIT_CODE,
  type ClusterRecordLocation,
  writeClusterRecordScript,
  releaseLockScript,
  renewLockScript,
  takeLockScript,
} from './host-scripts.ts';
import { OPERATION_LOCK_TTL_SECONDS, type OperationLockOwner, parseOperationLockOwner } from './lock-file.ts';

export interface MemberHost {
  readonly cluster: Pick<StoredCluster, 'clusterId' | 'name' | 'place'>;
  readonly member: StoredMember;
  readonly host: StoredHost;
}

/** The lock and the record on a host. */
export interface LockAndClusterRecord {
  /**
   * `own`: held by this console, perhaps by an operation that was interrupted when the engine was killed. `foreign`:
   * not a lock of Synod.
   */
  readonly lock: 'free' | 'own' | 'held' | 'expired' | 'foreign';
  readonly leftSeconds: number;
  /** null: there is no lock, or it is unreadable. */
  readonly owner: OperationLockOwner | null;
  /** null: there is no record. */
  readonly recordText: string | null;
}

export interface HostRecordReply {
  /** What is on the host. null: the request succeeded, and the host reported nothing else. */
  readonly kept: LockAndClusterRecord | null;
  /** Folders that were created. */
  readonly made: readonly string[];
  /** What was done. null: nothing. */
  readonly done: 'taken' | 'renewed' | 'written' | 'released' | null;
}

/** `lines`: output of `lockFileLines`. `made`: folders that are removed if they are empty. See `host-scripts.ts`. */
export type HostRecordChange =
  | { readonly kind: 'take' | 'renew'; readonly lines: string; readonly ttlSeconds: number }
  | { readonly kind: 'write'; readonly text: string; readonly sequence: number }
  | { readonly kind: 'release'; readonly made: readonly string[] };

const limits = { patienceMs: OPERATION_LOCK_TTL_SECONDS * 1000 };

export const readLockAndClusterRecord: ReadOnlyShellScript<ClusterRecordLocation, HostRecordReply> = {
  name: 'readRecord',
  effect: 'reads',
  limits,
  shell: readClusterRecordScript,
  read: parseAnswer,
};

export const changeLockOrClusterRecord: HostShellScript<
  ClusterRecordLocation & { readonly change: HostRecordChange },
  HostRecordReply
> = {
  name: 'changeRecord',
  effect: 'changes',
  limits,
  shell: ({ change, ...at }) => {
    if (change.kind === 'write') return writeClusterRecordScript(at, change);
    if (change.kind === 'release') return releaseLockScript(at, change.made);
    return change.kind === 'take' ? takeLockScript(at, change) : renewLockScript(at, change);
  },
  read: parseAnswer,
};

interface HostRead {
  readonly holder: string;
  readonly signal: AbortSignal;
  readonly log: CommandLog | null;
}

export interface HostRecordRequest extends HostRead {
  /** Description for the audit log. */
  readonly what: string;
  readonly change: HostRecordChange;
  readonly token: string;
}

/** Throws SshError, FailureError. */
export async function readHostRecord(
  deps: ClusterContext,
  at: MemberHost,
  { holder, signal, log }: HostRead,
): Promise<HostRecordReply> {
  const what = 'read the lock and the record';
  const input = { ...(await whereOn(deps, at, signal)), holder, token: '' };
  return deps.port
    .read(readLockAndClusterRecord, input, { login: loginForInstallMode(at.cluster, at.host), signal, log, what })
    .catch((error: unknown) => Promise.reject(scriptFailure(error, { host: at.host.name, what })));
}

/** Throws SshError, FailureError. */
export async function changeHostRecord(
  deps: ApplyContext,
  at: MemberHost,
  ask: HostRecordRequest,
): Promise<HostRecordReply> {
  const { holder, token, change, what, signal, log } = ask;
  const input = { ...(await whereOn(deps, at, signal)), holder, token, change };
  return deps.port
    .run(changeLockOrClusterRecord, input, { login: loginForInstallMode(at.cluster, at.host), signal, log, what })
    .catch((error: unknown) => Promise.reject(scriptFailure(error, { host: at.host.name, what })));
}

async function whereOn({ port }: ClusterContext, { cluster, host }: MemberHost, signal: AbortSignal) {
  const { home } = host.facts ?? (await port.gather(host.hostId, signal)).facts;
  return { place: hostPathsOf(cluster, home), clusterId: cluster.clusterId };
}

const lockStateSchema = z.enum(['free', 'own', 'held', 'expired', 'foreign']);

function parseAnswer(stdout: string): HostRecordReply {
  const lines = stdout.split('\n').map((line) => line.split('\t'));
  const of = (key: string) => lines.filter((fields) => fields[0] === key);
  const lock = of('lock').at(-1);
  const record = of('record').at(-1);
  const done = (['taken', 'renewed', 'written', 'released'] as const).find((word) => of(word).length > 0) ?? null;
  return {
    done,
    made: of('made').map(([, path = '']) => path),
    kept: lock && record ? keptOf(lock, record) : null,
  };
}

function keptOf([, state = '', left = '', lock = '']: string[], [, record = '']: string[]): LockAndClusterRecord {
  const text = (base64: string) => Buffer.from(base64, 'base64').toString('utf8');
  return {
    lock: lockStateSchema.parse(state),
    leftSeconds: Math.max(0, Number(left)),
    owner: lock === '' ? null : parseOperationLockOwner(text(lock)),
    recordText: record === '' ? null : text(record),
  };
}

function scriptFailure(error: unknown, { host, what }: { host: string; what: string }): unknown {
  if (!(error instanceof SshError) || error.kind !== 'commandFailed') return error;
  const said = (error.stderr ?? '').trim().split('\n').at(-1) ?? '';
  const hasNoFlock = error.exitCode === NO_FLOCK_EXIT_CODE;
  return new FailureError(
    {
      kind: hasNoFlock ? 'noFlock' : 'recordFailed',
      host,
      command: `sh -s (${what})`,
      exitCode: error.exitCode,
      stderr: error.stderr,
      message: `Could not ${what} on ${host}: ${said || `exit code ${error.exitCode}`}.`,
      nextStep: hasNoFlock ? 'Install util-linux there.' : 'Fix the error that the host reported, then run this again.',
    },
    { cause: error },
  );
}
