/**
 * The engine's base context. Each context lists the services of its own folder and of the lower layers, and a function
 * takes the smallest context that has what it needs. The larger ones are `LiveFleetContext`, `ClusterContext`,
 * `ApplyContext` and `ProvisioningDeps`.
 */
import type { Logger } from 'pino';
import type { HostView } from '../../../contract/model/model.ts';
import type { AuditLog } from '../../state/audit/audit.ts';
import type { CertificateDates } from '../../state/certificates/certificate-dates.ts';
import type { ClusterTlsKeys } from '../../state/certificates/cluster-keys.ts';
import type { CaStore } from '../../state/certificates/ca-store.ts';
import type { EngineResources } from '../../state/computer/resources.ts';
import type { OperationManager } from '../../state/operations/operations.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { AgentPool } from '../agents/agents.ts';
import type { ClientRoutes } from './client-routes.ts';
import type { HostRegistry } from './hosts.ts';
import type { HostPrivileges } from './privileges.ts';
import type { BackgroundWork } from '../../state/operations/background.ts';

export interface HostContext {
  readonly store: FleetStore;
  readonly log: Logger;
  /** Milliseconds since 1970. */
  readonly clock: () => number;
  readonly resources: EngineResources;
  readonly operations: OperationManager;
  readonly background: BackgroundWork;
  readonly audit: AuditLog;
  /** `clusters/` in the state folder. */
  readonly clustersDir: string;
  readonly keysOf: (clusterId: string) => ClusterTlsKeys;
  readonly cas: CaStore;
  readonly dates: CertificateDates;
  readonly agents: AgentPool;
  readonly hosts: HostRegistry;
  readonly privileges: HostPrivileges;
  readonly routes: ClientRoutes;
  /** The host as the shells show it. */
  readonly hostView: (hostId: string) => HostView;
}
