/**
 * Every call that the renderer and the CLI can make to the engine, over any transport. The engine parses each input
 * with these schemas.
 */
import { consoleCalls } from './about.ts';
import { accessCalls } from './keys/users.ts';
import { actionCalls } from './changes/actions.ts';
import { alertCalls } from './changes/alerts.ts';
import { auditCalls } from './state/audit.ts';
import { backupCalls } from './changes/backup.ts';
import { bundleCalls } from './incidents/bundle.ts';
import { caCalls } from './changes/cas.ts';
import { incidentCauseCalls } from './incidents/causes.ts';
import { clientUsageCalls } from './monitoring/clients.ts';
import { keyChangeListCalls } from './keys/change-list.ts';
import { clusterFileCalls } from './changes/cluster-files.ts';
import { clusterCalls } from './changes/clusters.ts';
import { drillCalls } from './drills/drills.ts';
import { eventCalls } from './state/events.ts';
import { fleetCalls } from './fleet.ts';
import { historyCalls } from './monitoring/history.ts';
import { hostChangeCalls } from './changes/host-change.ts';
import { hostHealthCalls } from './monitoring/host-health.ts';
import { hostCalls } from './hosts/hosts.ts';
import { incidentCalls } from './incidents/incidents.ts';
import { inventoryCalls } from './hosts/inventory.ts';
import { journalCalls, nodeLogCalls } from './monitoring/journal.ts';
import { keyImportExportCalls } from './keys/key-file.ts';
import { keyHistoryCalls } from './keys/key-history.ts';
import { keySearchCalls } from './keys/key-search.ts';
import { keyUndoCalls } from './keys/key-undo.ts';
import { kvCalls } from './keys/kv.ts';
import { labCalls } from './changes/lab.ts';
import { leaseCalls } from './keys/leases.ts';
import { maintenanceCalls } from './changes/maintenance.ts';
import { operationCalls } from './state/operations.ts';
import { plannedStepsCalls } from './changes/planned-steps.ts';
import { preflightCalls } from './changes/preflight.ts';
import { probeCalls } from './monitoring/probes.ts';
import { promptCalls } from './hosts/prompts.ts';
import { restoreCalls } from './changes/restore.ts';
import { recoveryCalls } from './changes/recovery.ts';
import { slotCalls } from './monitoring/slots.ts';
import { terminalCalls } from './hosts/terminal.ts';
import { whatIfCalls } from './drills/what-if.ts';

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
