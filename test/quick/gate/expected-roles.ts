/** The least role of every call and every kind of change. Written from the manual, not from the contract's rules. */
import type { Role } from '../../../electron/contract/model/person.ts';

/** Each line is a group, and its calls. */
export const expectedCallRoles: Record<Role, string> = {
  viewer: `
    console about me
    fleet get changes
    changes offers
    clusters shared
    restores lastRehearsals
    drills live reports report page
    operations get watch
    audit list clusters
    events watch
    health list changes get busiest
    probes settle
    history catalogue coverage query faults marks live export status
    causes postMortem explain
    alerts rules
    incidents list unsearched changes markRead takeNotifications thresholds activity
    clients traffic`,
  operator: `
    hosts check
    backups list test scheduled
    restores setAside
    keys list get find sizes versions diff export changes activity revisionAt archiveProgress
    leases list get locks
    users get
    cas list ofCluster
    drills list save delete findCommands grammar check run simulate imitate whatIf
    operations stop
    incidents addNote removeNote journal
    bundles export
    clients sizes
    slots window get
    journal watch page
    nodes log`,
  admin: `
    people list add setRole link remove
    hosts add trustKey setConnection label provideSecret resolve listConfigured listUnreadable
    hosts previewRemoval remove readInventory preflight
    prompts watch answer
    clusters configure access previewAdoption adopt exportKeys noteKeysSaved importKeys
    clusterFiles write addHosts
    backups take browse verify stored open close save
    restores replay rehearse
    keys put delete restore previewImport import previewUndo undo
    leases revoke previewRevokeBy revokeBy
    users certificates
    cas request add remove
    health acceptDrives
    probes unwatch
    history setPrometheus
    alerts test
    incidents setThresholds
    terminals open write resize acknowledge
    lab status createTrialCluster up load down`,
};

/** Every kind of fault needs an operator too. */
export const expectedChangeRoles: Partial<Record<Role, string>> = {
  operator: `
    failover nodeStart nodesStart nodeRestart clusterRestart maintenanceEnter maintenanceExit hostReboot
    clientLimit clientUnlimit heal healAll`,
  admin: `
    nodeStop nodeKill alarmsDisarm abandon clusterCreate clusterApply clusterFileApply clusterDestroy membersChange
    clusterRestore clusterRestoreAsNew clusterRecover clusterKeep standbyCreate standbyPromote standbyDetach
    setAsideDelete certificatesRotate trustChange usersChange backupSettings alertSettings hostChange hostFix`,
};
