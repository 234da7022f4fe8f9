/** Parses systemd's status of a node's unit and describes it in words. Pure. */
import { constants } from 'node:os';
import {
  type ExitReason,
  exitReasonOf,
  isFatalSignal,
  noRestartExitCodes,
} from '../../shared/contract/common/exit-codes.ts';
import type { NodeExitDetails } from '../../shared/contract/common/error-kinds.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { describeFatalOutput } from '../supervisor/fatal-line.ts';
import { describeExit, describeNoRestartReason } from '../supervisor/restart-policy.ts';
import { callFailedError } from '../supervisor/socket-call.ts';

/** Unit properties, described in org.freedesktop.systemd1(5). */
const properties = [
  'LoadState',
  'ActiveState',
  'SubState',
  'Result',
  'MainPID',
  'NRestarts',
  'ExecMainCode',
  'ExecMainStatus',
  'StatusText',
  'InvocationID',
] as const;
type Property = (typeof properties)[number];
export const SYSTEMD_UNIT_PROPERTIES = properties.join(',');

export interface SystemdUnitStatus {
  readonly state: 'absent' | 'stopped' | 'starting' | 'running' | 'stopping' | 'restarting' | 'failed';
  readonly mainPid: number | null;
  readonly restarts: number;
  /** Why the node is not running, or what it is doing while it starts. */
  readonly reason: string | null;
  readonly exitReason: ExitReason | undefined;
  /** The signal that ended the process, unless systemd sent it. */
  readonly signal: string | undefined;
  /** Identifies one run of the unit; empty before the first. */
  readonly invocation: string;
}

/**
 * `text` is what `systemctl show -p …` wrote about one unit. Throws CallFailedError if it does not give the unit's
 * state, which must not be mistaken for a stopped unit.
 */
export function parseSystemdUnitStatus(text: string): SystemdUnitStatus {
  const shown = new Map(text.split('\n').map((line) => [line.slice(0, line.indexOf('=')), afterEqual(line)]));
  const of = (property: Property): string => shown.get(property) ?? '';
  if (of('ActiveState') === '' || of('LoadState') === '')
    throw callFailedError('failed', `systemctl did not report the state of the unit: '${text.slice(0, 200)}'`);
  const state = stateOf(of);
  const mainPid = Number(of('MainPID')) || null;
  const [exitReason, why, signal] = state === 'failed' || state === 'restarting' ? whyDown(of) : [];
  return {
    state,
    mainPid: state === 'restarting' ? null : mainPid,
    restarts: Number(of('NRestarts')) || 0,
    reason: why ?? (state === 'starting' ? of('StatusText') || null : null),
    exitReason,
    signal,
    invocation: of('InvocationID'),
  };
}

type Shown = (property: Property) => string;

function afterEqual(line: string): string {
  return line.slice(line.indexOf('=') + 1);
}

function stateOf(of: Shown): SystemdUnitStatus['state'] {
  const sub = of('SubState');
  // Since systemd 254, this also matches "auto-restart-queued" and the brief "failed-before-auto-restart".
  if (sub.includes('auto-restart')) return 'restarting';
  // The node has crashed, and the unit is logging its exit.
  if (sub === 'stop-post' && of('Result') !== 'success') return 'restarting';
  switch (of('ActiveState')) {
    case 'active':
    case 'reloading':
      return 'running';
    case 'activating':
      return 'starting';
    case 'deactivating':
      return 'stopping';
    case 'failed':
      return 'failed';
    default:
      return of('LoadState') === 'loaded' ? 'stopped' : 'absent';
  }
}

type Down = readonly [ExitReason, why: string, signal?: string];

/** Keyed by the unit's `Result`, for ends without an exit code or signal of the node. */
const byResult: Readonly<Record<string, Down>> = {
  watchdog: ['watchdog', 'the node was unresponsive for too long and was terminated by the watchdog'],
  'start-limit-hit': ['startLimit', 'it was started too often within a short time, and systemd has given up'],
  timeout: ['timeout', 'it took too long to start or to stop and was terminated by systemd'],
  'oom-kill': ['outOfMemory', 'the host ran out of memory and the kernel killed the node'],
  protocol: ['unknown', 'the node exited before it reported that it was ready'],
  resources: ['notStarted', 'systemd could not set up a resource that the unit requires, such as a directory'],
};

/** `ExecMainCode` is si_code of waitid(2): 1 exited, 2 killed, 3 dumped. */
function whyDown(of: Shown): Down {
  const [result, status] = [of('Result'), Number(of('ExecMainStatus'))];
  if (result === 'success') return whyExited(0);
  if (result === 'exit-code') return whyExited(Number(of('ExecMainCode')) === 1 ? status : null);
  if (result === 'signal' || result === 'core-dump') {
    const exit = { code: null, signal: signalName(status) };
    return [exitReasonOf(exit), describeExit(exit), exit.signal];
  }
  return byResult[result] ?? ['unknown', `systemd says: ${result || 'nothing'}`];
}

/**
 * Reads one of systemd's own lines in the unit's journal. `output`: the lines of that run before it. null: the line
 * reports no exit with an error.
 */
export function exitInJournalLine(line: string, output: readonly string[]): NodeExitDetails | null {
  const exit = (exitReason: ExitReason, status: string, lines = output) => ({
    exitReason,
    lastError: describeFatalOutput(status, lines) || undefined,
  });
  const [, how, code, name] = /: Main process exited, code=(\w+), status=(\d+)(?:\/([A-Z_]+))?/.exec(line) ?? [];
  if (how === 'exited') return exit(whyExited(Number(code))[0], `exit status ${code}${name ? `/${name}` : ''}`);
  if (isFatalSignal(`SIG${name}`)) return exit('fatalSignal', `SIG${name}`);
  if (/: Watchdog timeout /.test(line)) return exit('watchdog', '', [line]);
  if (/: Failed with result 'signal'/.test(line)) return { exitReason: 'signal' };
  const [exitReason] = byResult[/: Failed with result '([\w-]+)'/.exec(line)?.[1] ?? ''] ?? [];
  return exitReason === undefined ? null : exit(exitReason, '');
}

/** null: the line is not one with which systemd begins or completes a start. */
export function startStageInJournalLine(line: string): 'starting' | 'started' | null {
  if (line.startsWith('Starting ')) return 'starting';
  return line.startsWith('Started ') ? 'started' : null;
}

function signalName(number: number): string {
  return Object.entries(constants.signals).find(([, value]) => value === number)?.[0] ?? `signal ${number}`;
}

/**
 * Exit codes from 200 on are systemd's own, for failures before the program starts (systemd.exec(5), "Process exit
 * codes").
 */
function whyExited(code: number | null): Down {
  if (code !== null && code >= 200)
    return [
      'notStarted',
      bySystemdCode[code] ?? `systemd could not start the program (exit code ${code}, see systemd.exec(5))`,
    ];
  const exit = { code, signal: null };
  const isFutile = code !== null && noRestartExitCodes.has(code);
  return [exitReasonOf(exit), describeExit(exit) + (isFutile ? describeNoRestartReason(code) : '')];
}

const bySystemdCode: Readonly<Record<number, string>> = {
  203: 'the program named in the unit does not exist or cannot be executed',
  217: 'the user named in the unit does not exist',
  226: 'systemd could not set up the mount namespace of the unit',
};

export function serviceStateOf(nodeId: string, unit: string, status: SystemdUnitStatus): ServiceState {
  const { restarts, mainPid: pid, reason, exitReason, signal: lastError } = status;
  switch (status.state) {
    case 'absent':
      return { nodeId, state: 'stopped', pid: null, restarts, reason: `systemd has no unit ${unit}` };
    case 'starting':
    case 'stopping':
      return { nodeId, state: pid === null ? 'restarting' : 'running', pid, restarts, reason };
    default:
      return { nodeId, state: status.state, pid, restarts, reason, exitReason, lastError };
  }
}
