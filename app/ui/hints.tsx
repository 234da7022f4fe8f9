/** The window's hints for the engine's remedies: a link to their page, or the command if the window has no form. */
import type { ReactNode } from 'react';
import type { Remedy } from '../../electron/contract/remedies.ts';
import { type ClusterTab, formatRoute, parseRoute, type Route, tabNames } from '../route/route.ts';
import { Prose } from './prose.tsx';

type Place = ClusterTab | 'fleet' | 'host' | 'hostSetup';
/** A whole sentence, or its beginning and the place with which it ends. */
type Hint = readonly [text: string, place?: Place];

const PLAN: Hint = ['To review and apply the planned changes, go to', 'settings'];
const EXPORT: Hint = ['“Export the CA key” is under', 'access'];
const CERTIFICATES: Hint = ['To replace certificates, go to', 'access'];
const STORE: Hint = ['“Destination and encryption” is under', 'backups'];
const MEMBERS: Hint = ['To add, replace, move or remove a node, go to', 'nodes'];

/** Remedies without an entry are easy to find from the engine's sentence. */
const hints: Readonly<Partial<Record<Remedy['kind'], Hint>>> = {
  showPlan: PLAN,
  applyPlan: PLAN,
  continueChange: ['To finish the interrupted operation, start it again. Restores and recoveries are under', 'backups'],
  showSetAside: ['To see the data kept from before a restore or recovery, go to “Data set aside” under', 'backups'],
  abandonChange: ['To abandon the change, click “Abandon” under', 'settings'],
  testAlerts: ['To see and test where alerts are sent, go to', 'alerts'],
  raiseQuota: ['To raise the quota, go to', 'settings'],
  raiseSetting: ['To raise the setting, go to', 'settings'],
  recordChanges: ['Turn on “Record changes” under', 'settings'],
  showChanges: ['To list key changes, open “Changes” under', 'data'],
  destroyCluster: ['“Destroy” is under', 'settings'],
  restoreInPlace: ['“Restore in place” is under', 'backups'],
  undoRestore: ['To undo a restore, go to “Data set aside” under', 'backups'],
  addNode: MEMBERS,
  removeNode: MEMBERS,
  replaceNode: MEMBERS,
  replaceWithOtherPorts: MEMBERS,
  moveNode: MEMBERS,
  startNode: ['To start a node, use “Actions” under', 'nodes'],
  unwatchPorts: ['To stop warnings about connections that you blocked on purpose, go to', 'nodes'],
  endMaintenance: ['“End maintenance” is on', 'host'],
  checkHosts: ['“Check hosts” is under', 'fleet'],
  forgetHost: ['“Remove from the fleet” is on', 'hostSetup'],
  recoverCluster: ["To recover the cluster, click “Recover” in the cluster's status or under", 'backups'],
  adoptCluster: ['“Adopt a cluster from its hosts” is in the menu under', 'fleet'],
  exportKeys: EXPORT,
  saveKeys: EXPORT,
  importKeys: ['“Import a CA key from another console” is in the menu under', 'fleet'],
  rotateCertificates: CERTIFICATES,
  replaceAuthority: CERTIFICATES,
  replaceLostAuthority: CERTIFICATES,
  continueAuthority: CERTIFICATES,
  finishAuthority: CERTIFICATES,
  importCa: ['“Company CAs” is in the menu under', 'fleet'],
  useCa: CERTIFICATES,
  useOwnCa: CERTIFICATES,
  replaceRoot: CERTIFICATES,
  removeLab: [
    'To remove the lab (the trial hosts on this computer), choose “Remove the trial cluster” in the Fleet menu.',
  ],
  backUpFromNode: [
    "To back up one node's copy of an earlier generation, run `synod cluster backup CLUSTER --to FILE --as-known-by NODE --generation N`. To back up its current data, choose the node as the backup's “Content” under",
    'backups',
  ],
  scheduleBackups: ['To schedule backups, click “Turn on” under', 'backups'],
  giveS3Ca: STORE,
  giveS3Login: STORE,
  setProxy: ['To set the proxy through which the hosts reach S3, go to', 'settings'],
  setPrometheus: ['Set the Prometheus address on the command line: `synod history prometheus URL`'],
};
const withoutCluster: typeof hints = {
  ...hints,
  giveS3Ca: ['Enter the CA under “Custom CA”, below the credentials.'],
  giveS3Login: ['Enter the session token under “Temporary credentials”.'],
};

/** One line for each hint. */
export function hintsFor(remedies: readonly Remedy[] = []): ReactNode[] {
  const found = new Map(remedies.map((remedy) => [(remedy.cluster ? hints : withoutCluster)[remedy.kind], remedy]));
  return [...found].flatMap(([hint, remedy]) => {
    if (hint === undefined) return [];
    const [text, place] = hint;
    const [name, route] = place === undefined ? [] : linkTo(place, remedy);
    return (
      <span key={text} className="mt-1 block [overflow-wrap:anywhere]">
        <Prose text={text} />{' '}
        {route ? (
          <a className="relative z-10 text-accent underline" href={formatRoute(route)}>
            {name}
          </a>
        ) : (
          name
        )}
        {name && '.'}
      </span>
    );
  });
}

/** A remedy that names no cluster is about the one on the screen. */
function linkTo(place: Place, { cluster, host }: Remedy): [name: string, route: Route | null] {
  if (place === 'fleet') return ['Fleet', { screen: 'fleet' }];
  if (place === 'host') return ["the host's page", host ? { screen: 'host', hostId: host, tab: 'overview' } : null];
  if (place === 'hostSetup')
    return ["the host's Setup tab", host ? { screen: 'host', hostId: host, tab: 'setup' } : null];
  const shown = parseRoute(globalThis.location?.hash ?? '');
  const clusterId = cluster ?? ('clusterId' in shown ? shown.clusterId : undefined);
  return [tabNames[place].join(' › '), clusterId ? { screen: 'cluster', clusterId, tab: place } : null];
}
