/** What plans of a cluster file are made with, and of. */
import type { ContractRouterClient } from '@orpc/contract';
import type { FileStep } from '../../contract/cluster-files.ts';
import type { ClusterPlan } from '../../contract/clusters.ts';
import type { Contract } from '../../contract/contract.ts';
import type { NodePort } from '../actions/node-port.ts';
import type { Audit } from '../audit/audit.ts';
import type { KeptCas } from '../certificates/kept-cas.ts';
import type { Hosts } from '../hosts/hosts.ts';
import type { Operations } from '../operations/operations.ts';
import type { Clusters } from '../provision/clusters.ts';
import type { ConfigWorld } from '../ssh/config/world.ts';
import type { Remedy } from '../../contract/remedies.ts';
import type { FleetStore } from '../store/store.ts';

export interface FileParts {
  /** A file changes things only by the calls that console and command line use, so the same guards hold. */
  readonly calls: ContractRouterClient<Omit<Contract, 'clusterFiles'>>;
  readonly store: FleetStore;
  readonly hosts: Hosts;
  readonly clusters: Clusters;
  readonly cas: Pick<KeptCas, 'get'>;
  readonly nodes: NodePort;
  readonly operations: Operations;
  readonly audit: Audit;
  readonly world: ConfigWorld;
  readonly clock: () => number;
}

export interface Objections {
  readonly refusals?: readonly string[];
  readonly warnings?: readonly string[];
  readonly remedies?: readonly Remedy[] | undefined;
}

/** One change on the way to the file's state. */
export interface Step extends Partial<FileStep>, Objections {
  readonly title: string;
  /** Name of the node that it deletes. */
  readonly deletes?: string;
  /** It changes only duties, so it finishes nothing that an earlier step has left. */
  readonly isDuty?: boolean;
  /** Makes the change, and returns the operations that it has started. */
  readonly begin: (why: string | null) => Promise<readonly string[]>;
}

export interface Steps {
  readonly steps: readonly Step[];
  /** null: the hosts were not examined, or need no change. */
  readonly onHosts: ClusterPlan | null;
  /** Beside those of the steps. */
  readonly objections: readonly Objections[];
}
