/** What each cause can explain. Two troubles may happen at once, and neither must get the other's cause. */
import type { IncidentKind } from '../../contract/common/conditions.ts';
import type { HealthConditionName } from '../judge.ts';
import type { CauseName } from './catalog.ts';
import { clientCauses } from './client-causes.ts';
import { networkCauses } from './network-causes.ts';
import { nodeCauses } from './node-causes.ts';

/** A missing condition is unknown, so only the kind counts. */
export interface Trouble {
  readonly kind: IncidentKind;
  readonly condition?: string | undefined;
}

const namesIn = (table: object) => Object.keys(table) as CauseName[];
const without = (names: readonly CauseName[], ...others: CauseName[]) => names.filter((one) => !others.includes(one));

const load: CauseName[] = ['clientsLoad', 'connectionStorm', 'clientHoarding'];
const shortages: CauseName[] = ['cpuStarved', 'memoryPressure'];
const ofNodes = namesIn(nodeCauses);
const ofLinks = without(namesIn(networkCauses), 'clientPortBlocked');
/** These keep a node from working, or slow it down. The other causes only make requests fail. */
const ofService = [...ofNodes, ...ofLinks, ...load];
const ofClients = [...ofNodes, ...namesIn(networkCauses), ...namesIn(clientCauses)];
const ofPuts: CauseName[] = ['quotaReached', 'alarmActivated', 'recoveryUnfinished', 'diskFull', 'clientHoarding'];
const ofExits: CauseName[] = [
  ...without(ofNodes, 'snapshot', 'catchUp', 'failover', 'majorityGone', 'clockStepped'),
  'addressChanged',
  'nameUnresolved',
  'certificatesExpired',
];
const ofPaths: CauseName[] = ['faultInjected', ...ofLinks, ...shortages, ...load];
const ofDisks: CauseName[] = ['faultInjected', 'slowDisk', 'diskFull', 'diskFailed'];
const ofRefusals: CauseName[] = ['peerRefused', 'certificatesExpired', 'clockStepped', 'filesUnusable', 'dataLost'];

const byKind: Readonly<Record<IncidentKind, readonly CauseName[]>> = {
  writesStopped: [...ofService, ...ofPuts],
  clientsNotServed: ofClients,
  clientsImpaired: ofClients,
  slowCommits: ofService,
  nodeDown: ofService,
  noMargin: ofService,
  silence: ofService,
  alarm: [...without(ofService, 'killed', 'stopped', 'hostRestarted', 'failover'), ...ofPuts],
  host: [...ofDisks, ...shortages, 'outOfMemory', 'clockStepped', 'linkLossy', 'packetsCorrupted'],
  certificates: ['certificatesExpired'],
  standby: [],
  backup: [],
  growth: [],
};

/** The conditions that say more than their kind. */
const byCondition: ReadonlyMap<string | undefined, readonly CauseName[]> = new Map<HealthConditionName, CauseName[]>([
  ['noQuorum', ofService],
  ['noLeader', ofService],
  ['notCommitting', ofService],
  ['putsRefused', ['faultInjected', ...ofPuts]],
  ['frozenByStandby', []],
  ['successorMissing', []],
  ['diskFull', ['faultInjected', 'diskFull']],
  ['alarmStopsPuts', ['quotaReached', 'clientHoarding', 'memoryPressure']],
  ['alarmActivated', ['alarmActivated']],
  ['nodeDown', ofExits],
  ['nodeCrashing', ofExits],
  ['nodeFrozen', ['paused', 'snapshot', 'catchUp', ...ofDisks, ...shortages, ...load]],
  ['diskHangs', [...ofDisks, ...shortages]],
  ['clockBehind', ofRefusals],
  ['certificateRefused', ofRefusals],
  ['peerRefused', ofRefusals],
  ['packetsCorrupted', ofPaths],
  ['largePacketsLost', ofPaths],
  ['packetsLost', ofPaths],
  ['linksSlow', ofPaths],
]);

export const canExplainTrouble = (name: CauseName, { kind, condition }: Trouble) =>
  (byCondition.get(condition) ?? byKind[kind]).includes(name);

const LOCAL = new Set<string | undefined>(['nodeDown', 'nodeCrashing', 'nodeFrozen', 'diskHangs', 'diskFull']);

/** Whether a cause on another host cannot explain the trouble. */
export const isLocalTrouble = ({ kind, condition }: Trouble) => kind === 'host' || LOCAL.has(condition);
