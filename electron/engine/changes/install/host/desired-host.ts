import type { MemberAddress } from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { NodeTlsKeys } from '../../../state/certificates/node-keys.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { SeedFile } from '../plan/desired.ts';

/** The desired state of a host for one node. */
export interface DesiredHost {
  readonly intent: 'present' | 'gone';
  readonly host: StoredHost;
  readonly cluster: StoredCluster;
  readonly member: StoredMember;
  readonly members: readonly StoredMember[];
  /** Members whose address differs from the one in the cluster's log, with their present address. */
  readonly moved: readonly MemberAddress[];
  /** null: created when the plan is applied. */
  readonly keys: NodeTlsKeys | null;
  /** Text of the file of duties, with their secrets. Missing: the cluster has none. */
  readonly duties?: string | undefined;
  /** null: the node starts without data. */
  readonly seed: SeedFile | null;
  /** The node was stopped on purpose. Its files are updated, but it is not started. */
  readonly staysStopped?: boolean;
  /** The node is being added to a running cluster. */
  readonly isNewcomer?: boolean;
  /** The ports and disk space that are freed by removing another node first. */
  readonly freed?: { readonly ports: readonly number[]; readonly bytes: number };
}
