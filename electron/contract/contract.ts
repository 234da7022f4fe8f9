/**
 * Every call that the renderer and the CLI can make to the engine, over any transport. The engine parses each input
 * with these schemas.
 */
import { consoleCalls } from './about.ts';
import { userCalls } from './keys/users.ts';
import { changeCalls } from './change-kinds.ts';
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
import type { DeclaredCall } from './model/call.ts';
import { operationCalls } from './state/operations.ts';
import { peopleCalls } from './state/people.ts';
import { preflightCalls } from './changes/preflight.ts';
import { probeCalls } from './monitoring/probes.ts';
import { promptCalls } from './hosts/prompts.ts';
import { restoreCalls } from './changes/restore.ts';
import { slotCalls } from './monitoring/slots.ts';
import { terminalCalls } from './hosts/terminal.ts';
import { whatIfCalls } from './drills/what-if.ts';

export const contract = {
  console: consoleCalls,
  fleet: fleetCalls,
  hosts: { ...hostCalls, ...inventoryCalls, ...preflightCalls },
  prompts: promptCalls,
  changes: changeCalls,
  clusters: clusterCalls,
  clusterFiles: clusterFileCalls,
  backups: backupCalls,
  restores: restoreCalls,
  keys: {
    ...kvCalls,
    ...keySearchCalls,
    ...keyHistoryCalls,
    ...keyImportExportCalls,
    ...keyChangeListCalls,
    ...keyUndoCalls,
  },
  leases: leaseCalls,
  users: userCalls,
  cas: caCalls,
  drills: { ...drillCalls, ...whatIfCalls },
  operations: operationCalls,
  audit: auditCalls,
  people: peopleCalls,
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
} as const satisfies Record<string, Record<string, DeclaredCall>>;

export type Contract = typeof contract;
