/** The window's hints for the engine's remedies: where to find them, or the command if the window has no form. */
import type { Failure } from '../../electron/contract/model.ts';
import type { Remedy } from '../../electron/contract/remedies.ts';

const PLAN = "The plan is on the cluster's tab “Settings”.";
const EXPORT = "“Export the authority's key” is on the cluster's tab “Access”.";
const CERTIFICATES = "Certificates are replaced on the cluster's tab “Access”.";
const STORE = "“Store and encryption” is on the cluster's tab “Backups”.";
const MEMBERS = "Nodes are added, replaced, moved and removed on the cluster's tab “Nodes”.";

/** Remedies without an entry are easy to find from the engine's sentence. */
const hints: Readonly<Partial<Record<Remedy['kind'], (remedy: Remedy) => string>>> = {
  showPlan: () => PLAN,
  applyPlan: () => PLAN,
  continueChange: () => "To continue, start the same restore or recovery on the cluster's tab “Backups”.",
  showSetAside: () => "“Data set aside” is on the cluster's tab “Backups”.",
  abandonChange: () => "“Abandon” is on the cluster's tab “Settings”.",
  testAlerts: () => "The receivers are on the cluster's tab “Settings”.",
  raiseQuota: () => "The quota is on the cluster's tab “Settings”.",
  destroyCluster: () => "“Destroy” is on the cluster's tab “Settings”.",
  restoreInPlace: () => "“Restore in place” is on the cluster's tab “Backups”.",
  undoRestore: () => "To go back, see “Data set aside” on the cluster's tab “Backups”.",
  addNode: () => MEMBERS,
  removeNode: () => MEMBERS,
  replaceNode: () => MEMBERS,
  replaceWithOtherPorts: () => MEMBERS,
  moveNode: () => MEMBERS,
  startNode: () => "Nodes are started on the cluster's tab “Nodes”, under “Actions”.",
  unwatchPorts: () => "The cluster's tab “Nodes” shows each path, and stops watching those closed on purpose.",
  endMaintenance: () => "“End maintenance” is on the host's screen.",
  checkHosts: () => '“Check hosts” is on the screen “Fleet”.',
  forgetHost: () => "“Remove from the fleet” is on the host's tab “Setup”.",
  recoverCluster: () => "“Recover” is in the cluster's status, and on its tab “Backups”.",
  adoptCluster: () => '“Take over a cluster from its hosts” is in the menu of the fleet.',
  exportKeys: () => EXPORT,
  saveKeys: () => EXPORT,
  importKeys: () => '“Import keys from another console” is in the menu of the fleet.',
  rotateCertificates: () => CERTIFICATES,
  replaceAuthority: () => CERTIFICATES,
  replaceLostAuthority: () => CERTIFICATES,
  continueAuthority: () => CERTIFICATES,
  finishAuthority: () => CERTIFICATES,
  importCa: () => '“Company CAs” is in the menu of the fleet.',
  useCa: () => CERTIFICATES,
  useOwnCa: () => CERTIFICATES,
  replaceRoot: () => CERTIFICATES,
  removeLab: () => 'In this window, the lab is called the trial cluster.',
  backUpFromNode: () => "“Back up” on the cluster's tab “Backups” can take what one node knows, under “Content”.",
  scheduleBackups: () => "“Turn on” is on the cluster's tab “Backups”.",
  giveS3Ca: ({ cluster }) => (cluster ? STORE : '“Own certificate authority” is below the login.'),
  giveS3Login: ({ cluster }) => (cluster ? STORE : '“Temporary login” takes the session token.'),
  setProxy: () => "The proxy is on the cluster's tab “Settings”.",
  setPrometheus: () => 'The address is set at a terminal: synod history prometheus URL',
};

export function hintsFor(remedies: readonly Remedy[] = []): string[] {
  return [...new Set(remedies.flatMap((remedy) => hints[remedy.kind]?.(remedy) ?? []))];
}

/** The engine's next step, then this window's hints, one a line. */
export function nextStepOf({ nextStep, remedies }: Pick<Failure, 'nextStep' | 'remedies'>): string {
  return [nextStep, ...hintsFor(remedies)].join('\n');
}
