/** Every kind of change, with the requests that try it. Node 1 leads, and hosts 4 and 5 are spare. */
import { parse, stringify } from 'yaml';
import { type FaultKindName, faultKinds } from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { ChangeKind, ChangeRequest, ChangeRequestOf } from '../../../electron/contract/change-kinds.ts';
import type { ClusterFileHostEntry } from '../../../electron/contract/changes/cluster-file-format.ts';
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import type { CertificateRotationRequest } from '../../../electron/contract/model/certificates.ts';
import type { Desk } from '../fleet/stories/desk.ts';
import { backupPathOf } from '../fleet/stories/follow-advice.ts';
import { createStandby, idOf, promote, standbyOf } from '../fleet/stories/pair.ts';
import type { Stage } from '../fleet/stories/stage.ts';
import { STANDBY } from '../fleet/world.ts';
import { ELECTION_GAP_MS, type Harm } from './harms.ts';

export interface Row<Request = ChangeRequest> {
  /** Runs before a voter goes down. */
  readonly prepare?: (ann: Desk, stage: Stage) => Promise<unknown>;
  readonly request: (ann: Desk, stage: Stage) => Request | Promise<Request>;
  /** What the operator previews, if that is another request. */
  readonly previews?: (ann: Desk) => ChangeRequest;
  /** Why the preview's lines cannot be compared with those of the steps that run. */
  readonly linesDiffer?: string;
  /** The harms that the operator asks for. Missing: none. */
  readonly purpose?: readonly Harm[];
  /** The operator asks to take a voter away, which stops writes if the quorum needs it. */
  readonly takesVoter?: true;
  readonly maxGapMs?: number;
  /** The request has a flag of its own for this risk. */
  readonly accepts?: 'lockout';
  /** `--yes` is not enough, even on a healthy cluster. */
  readonly isAlwaysRefused?: true;
}

/** The rows by their titles, or the reason why the simulator cannot run the kind. */
type Entry<Kind extends ChangeKind> = Readonly<Record<string, Row<ChangeRequestOf<Kind>>>> | string;

const NO_FAULTS = 'simulated nodes hold no faults';
const NO_LIMITS = 'simulated clients bypass the request pipeline, which applies the limits';
const WITHOUT_PLAN = 'without an agreed plan, the steps also name the restarts that turn out to be needless';
const faults = Object.fromEntries(faultKinds.map((kind) => [kind, NO_FAULTS])) as Record<FaultKindName, string>;

const PORTS = { peerPort: null, clientPort: null };
const TIMEOUTS = { heartbeatMs: 500, electionTimeoutMs: 1500 };

const on = async (ann: Desk, host: number) => ({ clusterId: ann.clusterId, nodeId: (await ann.nodeOn(host)).nodeId });
const spare = (ann: Desk) => ({ clusterId: ann.clusterId, hostId: ann.hostId(4), dataFolder: null, ...PORTS });
const another = (ann: Desk) => ({
  name: 'other',
  hostIds: [ann.hostId(1), ann.hostId(4)],
  peerPort: 3380,
  clientPort: 3379,
  timeouts: TIMEOUTS,
});
const backupOf = (stage: Stage) => ({ kind: 'backup', path: backupPathOf(stage) }) as const;

const stopSecond = (ann: Desk) => ann.done(ann.act('nodeStop', 2));
const pause = (ann: Desk) => ann.done(ann.rotate({ authority: true }));
const configure = ({ calls, clusterId }: Desk) =>
  calls.clusters.configure({ clusterId, ...TIMEOUTS, settings: { maxTxnOps: 200 } });
const backUp = (ann: Desk, stage: Stage) =>
  ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path: backupPathOf(stage), force: true, why: null }));

async function restore(ann: Desk, stage: Stage): Promise<void> {
  await backUp(ann, stage);
  await ann.done(ann.restore(backupOf(stage)));
}

const applyPlan = async (ann: Desk) =>
  ({ kind: 'clusterApply', cluster: ann.clusterId, plan: (await ann.plan()).hash }) as const;

function members(change: (ann: Desk) => Promise<MembershipChange>): Row<ChangeRequestOf<'membersChange'>> {
  return { request: async (ann) => ({ kind: 'membersChange', change: await change(ann) }) };
}

function rotation(order: Partial<CertificateRotationRequest>): Row<ChangeRequestOf<'certificatesRotate'>> {
  return { request: ({ clusterId }) => ({ kind: 'certificatesRotate', clusterId, authority: false, ...order }) };
}

/** The cluster's file, with host 4 in place of host 1 and with a setting that restarts the nodes. */
async function editedFile({ calls, clusterId }: Desk, stage: Stage): Promise<string> {
  const file: { hosts: ClusterFileHostEntry[]; settings: object } = parse(
    (await calls.clusterFiles.write({ clusterId })).text,
  );
  const { name, address } = stage.host(4);
  const hosts = file.hosts.map((host) => (host.name === 'host-1' ? { ...host, name, address } : host));
  return stringify({ ...file, hosts, settings: { ...file.settings, 'max-txn-ops': 200 } });
}

export const CHANGES = {
  ...faults,
  heal: NO_FAULTS,
  healAll: NO_FAULTS,
  clientLimit: NO_LIMITS,
  clientUnlimit: NO_LIMITS,
  standbyCreate: { 'a new standby': { linesDiffer: WITHOUT_PLAN, request: (ann) => standbyOf(ann, [4]) } },
  standbyPromote: {
    'a promotion': {
      prepare: (ann) => createStandby(ann, [4]),
      request: async (ann) => ({ kind: 'standbyPromote', clusterId: await idOf(ann, STANDBY) }),
    },
  },
  standbyDetach: {
    'a detachment of the former source': {
      linesDiffer: 'one line stands for the revocation on both sides, which are changes of their own',
      prepare: async (ann) => promote(ann, await createStandby(ann, [4])),
      request: async (ann) => ({ kind: 'standbyDetach', clusterId: await idOf(ann, STANDBY) }),
    },
  },
  hostFix: 'a fix runs shell commands as root, and simulated hosts have no shell',
  nodeStart: {
    'a start of a stopped node': {
      prepare: stopSecond,
      request: async (ann) => ({ kind: 'nodeStart', ...(await on(ann, 2)) }),
    },
  },
  nodesStart: {
    'a start of several nodes': {
      prepare: stopSecond,
      async request(ann) {
        const nodeIds = [(await on(ann, 1)).nodeId, (await on(ann, 2)).nodeId];
        return { kind: 'nodesStart', clusterId: ann.clusterId, nodeIds };
      },
    },
  },
  nodeStop: {
    'a stop of the leader': { takesVoter: true, request: async (ann) => ({ kind: 'nodeStop', ...(await on(ann, 1)) }) },
  },
  nodeKill: {
    'a kill of the leader': {
      takesVoter: true,
      maxGapMs: ELECTION_GAP_MS,
      request: async (ann) => ({ kind: 'nodeKill', ...(await on(ann, 1)) }),
    },
  },
  nodeRestart: {
    'a restart of the leader': { request: async (ann) => ({ kind: 'nodeRestart', ...(await on(ann, 1)) }) },
  },
  failover: {
    'a failover': {
      request: async (ann) => ({ kind: 'failover', clusterId: ann.clusterId, target: (await on(ann, 2)).nodeId }),
    },
  },
  alarmsDisarm: {
    'a disarming of alarms': {
      linesDiffer: 'its step has no line',
      prepare: (_, stage) =>
        stage.client(1).alarm({ action: AlarmRequest_AlarmAction.ACTIVATE, memberID: 0n, alarm: AlarmType.NOSPACE }),
      request: ({ clusterId }) => ({ kind: 'alarmsDisarm', clusterId }),
    },
  },
  abandon: {
    'an abandonment of an interrupted apply': {
      linesDiffer: 'its preview has lines of its own, and its step has none',
      prepare: (ann) => configure(ann).then(() => ann.killedAt('Catch up', ann.apply())),
      request: ({ clusterId }) => ({ kind: 'abandon', clusterId }),
    },
    'an abandonment of a new CA that clients may already use': {
      prepare: pause,
      request: ({ clusterId }) => ({ kind: 'abandon', clusterId }),
      isAlwaysRefused: true,
    },
  },
  clusterCreate: {
    'a new cluster on a shared host': {
      linesDiffer: WITHOUT_PLAN,
      request: (ann) => ({ kind: 'clusterCreate', ...another(ann) }),
    },
  },
  clusterApply: {
    'an apply of the plan of a new cluster': {
      previews: (ann) => ({ kind: 'clusterCreate', ...another(ann) }),
      async request(ann) {
        const { hash } = await ann.preview({ kind: 'clusterCreate', ...another(ann) });
        return { kind: 'clusterApply', cluster: 'other', plan: hash };
      },
    },
    'an apply of a setting': {
      prepare: configure,
      request: applyPlan,
    },
    'an upgrade': {
      prepare: (ann) => ann.reopen(2),
      request: applyPlan,
    },
  },
  clusterFileApply: {
    'a cluster file that replaces a host and changes a setting': {
      linesDiffer: 'each line stands for a whole change',
      async request(ann, stage) {
        const request = {
          kind: 'clusterFileApply',
          text: await editedFile(ann, stage),
          source: 'cluster.yaml',
        } as const;
        return { ...request, plan: (await ann.preview(request)).hash ?? '' };
      },
    },
  },
  clusterRestart: { 'a rolling restart': { request: ({ clusterId }) => ({ kind: 'clusterRestart', clusterId }) } },
  clusterDestroy: {
    'a destruction': {
      purpose: ['loses writes', 'stops writes'],
      request: ({ clusterId }) => ({ kind: 'clusterDestroy', clusterId }),
    },
  },
  membersChange: {
    'an addition of a node': members(async (ann) => ({ kind: 'add', ...spare(ann) })),
    'a removal of the leader': members(async (ann) => ({ kind: 'remove', ...(await on(ann, 1)) })),
    'a replacement of the leader': members(async (ann) => ({ kind: 'replace', ...spare(ann), ...(await on(ann, 1)) })),
    'a replacement of the leader on its own host': members(async (ann) => ({
      kind: 'replace',
      ...spare(ann),
      ...(await on(ann, 1)),
      hostId: ann.hostId(1),
    })),
    "a move of the leader's data": members(async (ann) => ({
      kind: 'move',
      ...(await on(ann, 1)),
      dataFolder: '/srv',
    })),
  },
  clusterRestore: {
    'a restore of a backup': {
      purpose: ['loses writes', 'stops writes'],
      prepare: backUp,
      request: ({ clusterId }, stage) => ({ kind: 'clusterRestore', clusterId, source: backupOf(stage) }),
    },
    'a rollback of a restore': {
      purpose: ['loses writes', 'stops writes'],
      prepare: restore,
      request: ({ clusterId }) => ({
        kind: 'clusterRestore',
        clusterId,
        source: { kind: 'setAside', generation: null },
      }),
    },
  },
  clusterRestoreAsNew: {
    'a restore as a new cluster': {
      linesDiffer: WITHOUT_PLAN,
      prepare: backUp,
      request: (ann, stage) => ({ kind: 'clusterRestoreAsNew', ...another(ann), path: backupPathOf(stage) }),
    },
  },
  clusterRecover: {
    'a recovery from a lost majority': {
      async request(ann, stage) {
        stage.powerOff(2, 3);
        await ann.reopen();
        return { kind: 'clusterRecover', clusterId: ann.clusterId, survivors: [(await on(ann, 1)).nodeId] };
      },
    },
  },
  clusterKeep: 'it needs two clusters, which the stories of rival recoveries have',
  setAsideDelete: {
    'a deletion of old generations': {
      prepare: restore,
      request: ({ clusterId }) => ({ kind: 'setAsideDelete', clusterId }),
    },
  },
  certificatesRotate: {
    'a renewal of the certificates': rotation({}),
    "a renewal that includes the clients' certificates": rotation({ clients: true }),
    'a new CA': rotation({ authority: true }),
    'a renewal during the pause of a new CA': { ...rotation({}), prepare: pause },
    'a repeated order of a new CA during its pause': { ...rotation({ authority: true }), prepare: pause },
    'an end of the pause without consent to the lockout': {
      ...rotation({ finish: true }),
      prepare: pause,
      isAlwaysRefused: true,
    },
    'a new CA without a pause and without consent to the lockout': {
      ...rotation({ authority: true, finish: true }),
      isAlwaysRefused: true,
    },
    'an end of the pause with --finish': {
      ...rotation({ finish: true }),
      prepare: pause,
      accepts: 'lockout',
      purpose: ['locks a client out'],
    },
  },
  trustChange: {
    'a revocation of another certificate': {
      request: ({ clusterId }) => ({ kind: 'trustChange', clusterId, change: { kind: 'revokeSerial', serial: 'ab' } }),
    },
  },
  usersChange: {
    'a new user': {
      linesDiffer: 'it is one call to the nodes, without steps',
      request: ({ clusterId }) => ({
        kind: 'usersChange',
        clusterId,
        change: { kind: 'userAdd', user: 'app', hasPassword: false, roles: [] },
      }),
    },
  },
  backupSettings: {
    'a change of the backup settings': {
      request: ({ clusterId }) => ({ kind: 'backupSettings', clusterId, keep: { hours: 1, days: 1, weeks: 1 } }),
    },
  },
  alertSettings: {
    'a change of the alert settings': {
      request: ({ clusterId }) => ({
        kind: 'alertSettings',
        clusterId,
        changes: [{ kind: 'configure', afterMs: 20_000 }],
      }),
    },
  },
  hostChange: {
    "a new address of the leader's host": {
      request: (ann, stage) => ({
        kind: 'hostChange',
        hostId: ann.hostId(1),
        address: stage.otherAddressOf(stage.host(1).address),
      }),
    },
  },
  hostReboot: {
    "a reboot of the leader's host": {
      request: (ann) => ({ kind: 'hostReboot', hostIds: [ann.hostId(1)], waitMs: 40_000 }),
    },
  },
  maintenanceEnter: {
    "a maintenance of the leader's host": { request: (ann) => ({ kind: 'maintenanceEnter', hostId: ann.hostId(1) }) },
  },
  maintenanceExit: {
    'an end of a maintenance': {
      prepare: (ann) => ann.ended(ann.run({ kind: 'maintenanceEnter', hostId: ann.hostId(2) })),
      request: (ann) => ({ kind: 'maintenanceExit', hostId: ann.hostId(2) }),
    },
  },
} satisfies { readonly [Kind in ChangeKind]: Entry<Kind> };

/** The keys are the rows' titles. */
export function rowsOf(kinds = Object.keys(CHANGES) as ChangeKind[]): ReadonlyMap<string, Row> {
  const entries = kinds.map((kind) => CHANGES[kind]);
  return new Map(entries.flatMap((entry) => (typeof entry === 'string' ? [] : Object.entries<Row>(entry))));
}
