/**
 * Every call that the renderer and the CLI can make to the engine, over any transport. The engine parses each input
 * with these schemas.
 */
import { consoleCalls } from './about.ts';
import { accessCalls } from './access.ts';
import { actionCalls } from './actions.ts';
import { alertCalls } from './alerts.ts';
import { auditCalls } from './audit.ts';
import { backupCalls } from './backup.ts';
import { bundleCalls } from './bundle.ts';
import { caCalls } from './cas.ts';
import { incidentCauseCalls } from './causes.ts';
import { clientUsageCalls } from './clients.ts';
import { keyChangeListCalls } from './change-list.ts';
import { clusterFileCalls } from './cluster-files.ts';
import { clusterCalls } from './clusters.ts';
import { drillCalls } from './drills.ts';
import { eventCalls } from './events.ts';
import { fleetCalls } from './fleet.ts';
import { historyCalls } from './history.ts';
import { hostChangeCalls } from './host-change.ts';
import { hostHealthCalls } from './host-health.ts';
import { hostCalls } from './hosts.ts';
import { incidentCalls } from './incidents.ts';
import { inventoryCalls } from './inventory.ts';
import { journalCalls, nodeLogCalls } from './journal.ts';
import { keyImportExportCalls } from './key-file.ts';
import { keyHistoryCalls } from './key-history.ts';
import { keySearchCalls } from './key-search.ts';
import { keyUndoCalls } from './key-undo.ts';
import { kvCalls } from './kv.ts';
import { labCalls } from './lab.ts';
import { leaseCalls } from './leases.ts';
import { maintenanceCalls } from './maintenance.ts';
import { operationCalls } from './operations.ts';
import { plannedStepsCalls } from './planned-steps.ts';
import { preflightCalls } from './preflight.ts';
import { probeCalls } from './probes.ts';
import { promptCalls } from './prompts.ts';
import { restoreCalls } from './restore.ts';
import { recoveryCalls } from './recovery.ts';
import { slotCalls } from './slots.ts';
import { terminalCalls } from './terminal.ts';
import { whatIfCalls } from './what-if.ts';

export const contract = {
  console: consoleCalls,
  fleet: fleetCalls,
  hosts: { ...hostCalls, ...hostChangeCalls, ...inventoryCalls, ...preflightCalls },
  maintenance: maintenanceCalls,
  prompts: promptCalls,
  clusters: clusterCalls,
  plans: plannedStepsCalls,
  clusterFiles: clusterFileCalls,
  backups: backupCalls,
  restores: restoreCalls,
  kv: {
    ...kvCalls,
    ...keySearchCalls,
    ...keyHistoryCalls,
    ...keyImportExportCalls,
    ...keyChangeListCalls,
    ...keyUndoCalls,
  },
  leases: leaseCalls,
  access: accessCalls,
  cas: caCalls,
  recoveries: recoveryCalls,
  drills: { ...drillCalls, ...whatIfCalls },
  actions: actionCalls,
  operations: operationCalls,
  audit: auditCalls,
  events: eventCalls,
  health: hostHealthCalls,
  probes: probeCalls,
  history: historyCalls,
  causes: incidentCauseCalls,
  alerts: alertCalls,
  incidents: incidentCalls,
  bundles: bundleCalls,
  clients: clientUsageCalls,
  slots: slotCalls,
  journal: journalCalls,
  terminals: terminalCalls,
  nodes: nodeLogCalls,
  lab: labCalls,
} as const;

export type Contract = typeof contract;
