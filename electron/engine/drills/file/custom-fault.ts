/** The step `run`: an operator's command on a host, with the command that undoes it. */
import { faultTtlSetting } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { type Action, actionSchema } from '../../../contract/changes/actions.ts';
import { randomDurationMs } from './duration.ts';
import type { DrillFileSection } from './entries.ts';
import type { DrillActionOf, CustomFaultCommand, DrillStepPlanner } from './actions.ts';

const MAX_SHOWN = 60;

/** Operators consent to the command that they see, so it must contain nothing invisible. */
export function readShellCommand(given: DrillFileSection, key: string): string {
  const command = given.literal(key);
  if (/[^\P{Cc}\n\t]|[\p{Cf}\p{Zl}\p{Zp}]/u.test(command)) given.refuse(key, 'the command has an invisible character.');
  return command;
}

export function readCustomFaultCommand(given: DrillFileSection): CustomFaultCommand {
  const run = readShellCommand(given, 'run');
  if (!given.has('undo'))
    given.refuse('run', '"run" needs an "undo". If it is enough to terminate the command, write "undo: true".');
  if (!given.has('on')) given.refuse('run', '"run" needs "on": the host that runs the command and holds its undo.');
  return { run, undo: readShellCommand(given, 'undo'), on: given.literal('on') };
}

export function readCustomFault(given: DrillFileSection): DrillStepPlanner {
  const command = readCustomFaultCommand(given);
  const lasts = given.time('for', faultTtlSetting.min, faultTtlSetting.max);
  const targets = given.text('stops');
  if (given.has('stops') && targets === '') given.refuse('stops', 'specify which nodes go down, or omit "stops".');
  for (const key of ['run', 'undo'] as const)
    if (targets === '' && /\$\{?SYNOD_HOST\b/.test(command[key]))
      given.refuse(key, '$SYNOD_HOST would be empty: it names the hosts of the nodes in "stops".');
  return ({ clusterId, random, find, hosts }) => {
    const stops = targets === '' ? [] : find(targets);
    if (typeof stops === 'string') return stops;
    const named = hosts?.find(({ name, hostId }) => command.on === name || command.on === hostId);
    const found = named ? [named] : find(command.on);
    // Look up the stopped nodes last, so that "same" refers to them and not to the node whose host holds the undo, even if
    // this step is retried.
    if (stops.length > 0) find(stops.map(({ name }) => name).join(','));
    const hostId = typeof found === 'string' || found.length > 1 ? undefined : found[0]?.hostId;
    if (hosts && hostId === undefined) return `"${command.on}" is neither a host in the fleet nor a single node`;
    return {
      ...command,
      kind: 'command',
      clusterId,
      hostId: hostId ?? command.on,
      stops,
      ttlMs: randomDurationMs(lasts, random),
    };
  };
}

/** The built-in fault that does the same to the quorum. null: the file does not say what the command does. */
export function equivalentFaultFor({ clusterId, stops, ttlMs }: DrillActionOf<'command'>): Action | null {
  const nodeIds = stops.map(({ nodeId }) => nodeId);
  return stops.length === 0 ? null : actionSchema.parse({ kind: 'kill', clusterId, nodeIds, ttlMs });
}

/** A command in one short line, such as "ipmitool … power off". */
export function abridgeCommand(command: string): string {
  const words = command.trim().split(/\s+/);
  const fits = words.length <= 3 || words.join(' ').length <= MAX_SHOWN;
  return (fits ? words : [words[0], '…', ...words.slice(-2)]).join(' ');
}
