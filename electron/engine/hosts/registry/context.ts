/**
 * The lowest of the engine's contexts. A context lists the services of its folder and of those below it, and a function
 * takes the lowest one that has what it needs. Above this one: `LiveContext`, `ClusterContext`, `ApplyContext`
 * and `ProvisioningParts`.
 */
import type { Logger } from 'pino';
import type { HostView } from '../../../contract/model.ts';
import type { Audit } from '../../state/audit/audit.ts';
import type { CertificateDates } from '../../state/certificates/certificate-dates.ts';
import type { ClusterKeys } from '../../state/certificates/cluster-keys.ts';
import type { KeptCas } from '../../state/certificates/kept-cas.ts';
import type { EngineResources } from '../../state/computer/resources.ts';
import type { Operations } from '../../state/operations/operations.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { Agents } from '../agents/agents.ts';
import type { ClientWays } from './client-ways.ts';
import type { Hosts } from './hosts.ts';
import type { Privileges } from './privileges.ts';

export interface HostContext {
  readonly store: FleetStore;
  readonly log: Logger;
  /** Milliseconds since 1970. */
  readonly clock: () => number;
  readonly resources: EngineResources;
  readonly operations: Operations;
  readonly audit: Audit;
  /** `clusters/` in the state folder. */
  readonly clustersDir: string;
  readonly keysOf: (clusterId: string) => ClusterKeys;
  readonly cas: KeptCas;
  readonly dates: CertificateDates;
  readonly agents: Agents;
  readonly hosts: Hosts;
  readonly privileges: Privileges;
  readonly ways: ClientWays;
  /** The host as the shells show it. */
  readonly hostView: (hostId: string) => HostView;
}
