/** The causes that a node reports itself, by an exit or an alarm. The catalog says which ones belong to each cause. */
import { periodEndingAt } from '../../../../shared/periods.ts';
import { type CauseRule, type DetectedCause, journalEvidence } from '../cause.ts';
import { describeBusyNeighbour } from '../culprits.ts';
import {
  findAlarmCauses,
  findExitCauses,
  findExitAndAlarmCauses,
  hasFailedNodeRun,
  textIfExitsKnown,
  STOPPING,
} from '../endings.ts';
import { textIfCallsCounted, wereCallsCounted, type NodeIncidentFacts } from '../facts.ts';
import { textIfLinksKnown } from '../links.ts';
import { cannotConnectHarm } from '../refusals.ts';
import { signOfHostProblem } from '../signs.ts';
import { findAuditedExits } from '../silences.ts';
import { describeMemoryUse, signOfFullMemory } from './memory-pressure.ts';

/** A node that is short of memory identifies the program that holds the memory twice within this time. */
const NEIGHBOUR_CHECK_MS = 60_000;

/** Builds the rule for a cause that only the node's own report reveals. `text` rules the cause out, subject to `ifKnown`. */
function reported(ifKnown: typeof textIfExitsKnown, text: string): CauseRule {
  return { find: findExitAndAlarmCauses, against: (facts) => ifKnown(facts, text) };
}

export const exitCauseRules = {
  hostRestarted: {
    find: (facts) => findExitCauses(facts, 'hostRestarted'),
    // After an exit with an error, the record does not say whether the host also restarted.
    against: (facts) =>
      hasFailedNodeRun(facts) ? null : 'No node recorded that a restart of its host had ended its run.',
  },
  outOfMemory: {
    find: (facts) =>
      findExitCauses(facts, 'outOfMemory').map((one) => ({
        ...one,
        remark:
          one.nodes[0] &&
          describeBusyNeighbour(one.nodes[0], periodEndingAt(one.fromUnixMs, NEIGHBOUR_CHECK_MS), 'memory'),
      })),
    sign: signOfFullMemory,
    against: describeMemoryUse,
  },
  accessDenied: reported(textIfExitsKnown, 'No node reported being denied access to its data.'),
  diskFailed: {
    find: (facts) => [...findExitAndAlarmCauses(facts, 'diskFailed'), ...facts.nodes.flatMap(readOnlyDisk)],
    sign: (facts) => signOfHostProblem(facts, ['drive', 'array']),
    against: (facts) => textIfExitsKnown(facts, 'No node reported a disk error or a read-only file system.'),
  },
  outOfDescriptors: {
    find: (facts) => [
      ...findExitCauses(facts, 'outOfDescriptors'),
      ...findAlarmCauses(facts, 'outOfDescriptors').map((one) => ({ ...one, harm: cannotConnectHarm(false) })),
    ],
    against: (facts) => textIfExitsKnown(facts, 'No node exited or raised an alarm for lack of file descriptors.'),
  },
  filesUnusable: reported(
    textIfExitsKnown,
    'No node reported that it could not load its key, certificates or configuration.',
  ),
  dataLost: {
    find: (facts) => findExitAndAlarmCauses(facts, 'dataLost'),
    against: (facts) =>
      wereCallsCounted(facts) ? textIfExitsKnown(facts, 'No node reported a missing file or refused its data.') : null,
  },
  killed: {
    find: (facts) => [...findExitCauses(facts, 'killed', ['nodeKill']), ...findAuditedExits(facts, 'killed')],
    against: () => 'No flight record ends abruptly without another explanation.',
  },
  crashed: {
    find: (facts) => findExitCauses(facts, 'crashed'),
    against: (facts) => textIfExitsKnown(facts, 'No node recorded a crash.'),
  },
  failed: {
    find: (facts) => findExitCauses(facts, 'failed'),
    isFoundAsAnother: hasFailedNodeRun,
    against: (facts) => textIfExitsKnown(facts, 'No node exited with an error.'),
  },
  stopped: {
    find: (facts) => [...findExitCauses(facts, 'stopped', STOPPING), ...findAuditedExits(facts, 'stopped')],
    isFoundAsAnother: hasFailedNodeRun,
    against: () => 'No node recorded a clean shutdown.',
  },
} satisfies Record<string, CauseRule>;

export const addressCauseRules = {
  addressChanged: reported(textIfLinksKnown, 'No node reported that its host lost its address.'),
  nameUnresolved: reported(textIfLinksKnown, "No node reported that a peer's name does not resolve."),
};

export const alarmRaisedRule: CauseRule = {
  ...reported(textIfCallsCounted, 'No node reported any other alarm.'),
  explainsNothing: true,
};

/** Detects a read-only disk under a node that keeps running because it has no writes. Only its flight record has stopped. */
function readOnlyDisk(node: NodeIncidentFacts): DetectedCause[] {
  const { present, samples, lastRun, readAtUnixMs, name, hostName } = node;
  if (!present?.isDiskReadOnly || lastRun !== null) return [];
  const period = { fromUnixMs: samples.at(-1)?.toUnixMs ?? readAtUnixMs - 1000, toUnixMs: readAtUnixMs };
  const evidence = [
    journalEvidence(period, node, `${hostName} reports that the disk of ${name} does not accept writes.`),
  ];
  const text = `the file system of ${name} on ${hostName} was read-only`;
  return [{ ...period, nodes: [node], text, evidence }];
}
