/** The causes that a node reports itself, by an exit or an alarm. The catalog says which ones belong to each cause. */
import type { Cause } from '../cause.ts';
import { neighbourOf } from '../culprits.ts';
import { alarmed, endings, exitsAndAlarms, hasFailed, ifExitsAreKnown } from '../endings.ts';
import { isCurrent } from '../facts.ts';
import { ifLinksAreKnown } from '../links.ts';
import { endingAt } from '../periods.ts';
import { cannotConnect } from '../refusals.ts';
import { memoryInUse, signOfFullMemory } from './memory-pressure.ts';

const STOPPING = [
  'nodeStop',
  'nodeRestart',
  'clusterRestart',
  'certificatesRotate',
  'membersChange',
  'clusterCreate',
  'clusterRestore',
];
/** A node that is short of memory checks twice in this time which program holds it. */
const NEIGHBOUR_CHECK_MS = 60_000;

export const reported = {
  hostRestarted: {
    find: (facts) => endings(facts, 'hostRestarted'),
    // After an exit with an error, the record does not say whether the host also restarted.
    against: (facts) => (hasFailed(facts) ? null : 'No host changed its boot ID.'),
  },
  outOfMemory: {
    find: (facts) =>
      endings(facts, 'outOfMemory').map((one) => ({
        ...one,
        remark: one.nodes[0] && neighbourOf(one.nodes[0], endingAt(one.fromUnixMs, NEIGHBOUR_CHECK_MS), 'memory'),
      })),
    sign: signOfFullMemory,
    against: memoryInUse,
  },
  accessDenied: {
    find: (facts) => exitsAndAlarms(facts, 'accessDenied'),
    against: (facts) => ifExitsAreKnown(facts, 'No node reported being denied access to its data.'),
  },
  outOfDescriptors: {
    find: (facts) => [
      ...endings(facts, 'outOfDescriptors'),
      ...alarmed(facts, 'outOfDescriptors').map((one) => ({ ...one, harm: cannotConnect(false) })),
    ],
    against: (facts) => ifExitsAreKnown(facts, 'No node exited or raised an alarm for lack of file descriptors.'),
  },
  filesUnusable: {
    find: (facts) => exitsAndAlarms(facts, 'filesUnusable'),
    against: (facts) => ifExitsAreKnown(facts, 'No node failed to load its key, certificates or configuration.'),
  },
  dataLost: {
    find: (facts) => exitsAndAlarms(facts, 'dataLost'),
    against: (facts) =>
      isCurrent(facts) ? ifExitsAreKnown(facts, 'No node reported a missing file or refused its data.') : null,
  },
  killed: {
    find: (facts) => endings(facts, 'killed', ['nodeKill']),
    against: () => 'No flight record ends abruptly without another explanation.',
  },
  failed: {
    find: (facts) => endings(facts, 'failed'),
    isFoundAsAnother: hasFailed,
    against: (facts) => ifExitsAreKnown(facts, 'No node exited with an error.'),
  },
  stopped: {
    find: (facts) => endings(facts, 'stopped', STOPPING),
    isFoundAsAnother: hasFailed,
    against: () => 'No node recorded a clean shutdown.',
  },
  addressChanged: {
    find: (facts) => exitsAndAlarms(facts, 'addressChanged'),
    against: (facts) => ifLinksAreKnown(facts, 'No node reported that its host lost its address.'),
  },
  nameUnresolved: {
    find: (facts) => exitsAndAlarms(facts, 'nameUnresolved'),
    against: (facts) => ifLinksAreKnown(facts, "No node reported that a peer's name does not resolve."),
  },
  alarmRaised: {
    explainsNothing: true,
    find: (facts) => alarmed(facts, 'alarmRaised'),
    against: (facts) => (isCurrent(facts) ? 'No node reported any other alarm.' : null),
  },
} satisfies Record<string, Cause>;
