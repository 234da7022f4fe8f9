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
import { causeCalls } from './causes.ts';
import { clientCalls } from './clients.ts';
import { changeListCalls } from './change-list.ts';
import { clusterFileCalls } from './cluster-files.ts';
import { clusterCalls } from './clusters.ts';
import { drillCalls } from './drills.ts';
import { eventCalls } from './events.ts';
import { fleetCalls } from './fleet.ts';
import { historyCalls } from './history.ts';
import { hostChangeCalls } from './host-change.ts';
import { healthCalls } from './host-health.ts';
import { hostCalls } from './hosts.ts';
import { incidentCalls } from './incidents.ts';
import { inventoryCalls } from './inventory.ts';
import { journalCalls, nodeCalls } from './journal.ts';
import { keyFileCalls } from './key-file.ts';
import { keyHistoryCalls } from './key-history.ts';
import { keySearchCalls } from './key-search.ts';
import { keyUndoCalls } from './key-undo.ts';
import { kvCalls } from './kv.ts';
import { labCalls } from './lab.ts';
import { leaseCalls } from './leases.ts';
import { maintenanceCalls } from './maintenance.ts';
import { operationCalls } from './operations.ts';
import { planCalls } from './planned-steps.ts';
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
  plans: planCalls,
  clusterFiles: clusterFileCalls,
  backups: backupCalls,
  restores: restoreCalls,
  kv: { ...kvCalls, ...keySearchCalls, ...keyHistoryCalls, ...keyFileCalls, ...changeListCalls, ...keyUndoCalls },
  leases: leaseCalls,
  access: accessCalls,
  cas: caCalls,
  recoveries: recoveryCalls,
  drills: { ...drillCalls, ...whatIfCalls },
  actions: actionCalls,
  operations: operationCalls,
  audit: auditCalls,
  events: eventCalls,
  health: healthCalls,
  probes: probeCalls,
  history: historyCalls,
  causes: causeCalls,
  alerts: alertCalls,
  incidents: incidentCalls,
  bundles: bundleCalls,
  clients: clientCalls,
  slots: slotCalls,
  journal: journalCalls,
  terminals: terminalCalls,
  nodes: nodeCalls,
  lab: labCalls,
} as const;

export type Contract = typeof contract;
