/**
 * The plan of a change of a cluster's duties: its backups and alerts. It restarts nothing. A host that does not answer
 * gets the file with the next apply.
 */

import { X509Certificate } from 'node:crypto';
import { normalizeCertificateSerial } from '../../../../../cluster-node/shared/contract/cluster/trust.ts';
import {
  type NodeDuties,
  type DutiesFile,
  serializeDuties,
  type DutySecrets,
} from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  STANDBY_KEY_SECRET_NAME,
  STANDBY_PASSWORD_SECRET_NAME,
  type StandbySource,
} from '../../../../../cluster-node/shared/contract/services/standby.ts';
import { loadDuties, saveDutySecrets } from '../../../state/certificates/duty-secrets.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import { catchRefusal } from '../../runner/admission.ts';
import type { ChangePlan } from '../../runner/change.ts';
import { mapStepErrors } from '../../runner/outcomes.ts';
import { newestDuties } from '../../sharing/adoption/adopted-keys.ts';
import { scanHost } from '../../sharing/adoption/found-on-host.ts';
import type { ClusterContext } from '../host/context.ts';
import { sha256 } from '../host/inspect-host.ts';
import { dutiesResources } from '../plan/desired.ts';
import {
  deliverFiles,
  type FileLoadResult,
  type ClusterNodesFacts,
  type NodeOnHost,
  observeNodes,
  type FileRecipients,
  reachedRecipients,
} from './node-files.ts';
import type { ClusterStepContext, ProvisioningDeps } from './rollout.ts';

export interface WantedDuties {
  readonly duties: Omit<NodeDuties, 'revision'>;
  readonly secrets: DutySecrets;
}

export const NO_DUTIES: WantedDuties = { duties: {}, secrets: {} };

export interface DutiesFacts extends ClusterNodesFacts {
  readonly missingKey?: FailureError | null;
  readonly present: WantedDuties;
}

interface DutiesEdit {
  readonly title: string;
  /** Pure. Throws FailureError to refuse. */
  readonly edit: (present: WantedDuties) => WantedDuties;
  /** The first sentences of the outcome. It is called after the steps. */
  readonly outcome: (edited: WantedDuties) => string;
}

export interface SourceDuty {
  readonly source: StandbySource;
  readonly secrets: DutySecrets;
}

export function withoutSource({ duties: { standby: _source, ...duties }, secrets }: WantedDuties): WantedDuties {
  const { [STANDBY_KEY_SECRET_NAME]: _key, [STANDBY_PASSWORD_SECRET_NAME]: _password, ...others } = secrets;
  return { duties, secrets: others };
}

/** The serial numbers of all certificates that consoles have issued for a standby's calls. */
export function issuedSerialsOf({ clusterId, cert, formerSerials = [] }: StandbySource): string[] {
  if (clusterId === undefined || cert === undefined) return formerSerials;
  return [...formerSerials, normalizeCertificateSerial(new X509Certificate(cert).serialNumber)];
}

/** A node that was away still calls with the replaced certificate, so that is revoked only when the standby ends. */
export function withFormerSerials(source: StandbySource, replaced: StandbySource | undefined): StandbySource {
  if (replaced === undefined) return source;
  const formerSerials = replaced.cert === source.cert ? (replaced.formerSerials ?? []) : issuedSerialsOf(replaced);
  return formerSerials.length === 0 ? source : { ...source, formerSerials };
}

/** The duties of a standby of this source. */
export function withSource(present: WantedDuties, added: SourceDuty): WantedDuties {
  const { duties, secrets } = withoutSource(present);
  const standby = withFormerSerials(added.source, present.duties.standby);
  return { duties: { ...duties, standby }, secrets: { ...secrets, ...added.secrets } };
}

/** Returns the duties with their secrets. null: the cluster has no duties. */
export function storedDuties({ store, keysOf }: Pick<ProvisioningDeps, 'store' | 'keysOf'>, clusterId: string) {
  return loadDuties(keysOf(clusterId).dir, store.cluster(clusterId));
}

/** Throws FailureError `notFound`. */
export async function observeDuties(deps: ClusterContext, clusterId: string): Promise<DutiesFacts> {
  const facts = observeNodes(deps, clusterId);
  // Require the CA key, because only a signed record tells other consoles that they are behind.
  const missingKey = await catchRefusal(deps.keysOf(clusterId).refuseWithoutKey(facts.cluster.name));
  return { ...facts, missingKey, present: (await storedDuties(deps, clusterId)) ?? NO_DUTIES };
}

/** Throws what `edit` throws. */
export function planDuties(facts: DutiesFacts, { title, edit, outcome }: DutiesEdit): ChangePlan<ProvisioningDeps> {
  const { cluster, nodes, present } = facts;
  const edited = edit(present);
  const to: FileRecipients = { all: nodes, leftOut: new Map() };
  const stored = { text: '', revision: 0 };
  const deliver = deliverFiles({
    title: 'Bring the nodes their settings',
    says: 'send the settings to the reachable hosts, whose nodes load them without a restart',
    to,
    rows: { load: 'Settings' },
    filesOf: (_, member) => ({
      resourcesIn: (place) => dutiesResources({ place, member, duties: stored.text, digest: sha256 }),
      version: stored.revision,
    }),
    versionIn: ({ dutiesRevision }) => dutiesRevision,
    judge,
  });
  return {
    kind: 'dutiesChange',
    title,
    cluster,
    refusals: facts.missingKey ? [facts.missingKey] : [],
    touches: { changes: [] },
    lock: 'some',
    steps: [
      {
        id: 'storeSettings',
        title: 'Store the settings',
        says: 'store the settings on this computer',
        async run(work) {
          const file = await storeDuties(work, edit, await storedOrOnHosts(work, nodes));
          Object.assign(stored, { text: serializeDuties(file), revision: file.duties.revision });
          // Other consoles import the duties that the record names.
          await work.claim.recordProgress();
        },
      },
      mapStepErrors(deliver, (error) =>
        reachedRecipients(to).length > 0 ? error : inEffectNowhere(cluster.name, error),
      ),
    ],
    outcome() {
      const done = outcome(edited);
      const names = formatList(nodes.filter((one) => to.leftOut.has(one)).map(({ member }) => member.name));
      return names === ''
        ? done
        : `${done} The change is not in effect on ${names} until the cluster's plan is applied.`;
    },
  };
}

/** A store can have a cluster's newest record without its duties. A change must not replace those on the hosts then. */
async function storedOrOnHosts(
  { deps, cluster, run }: ClusterStepContext,
  all: readonly NodeOnHost[],
): Promise<DutiesFile | null> {
  const { clusterId } = cluster;
  const stored = await storedDuties(deps, clusterId);
  if (stored !== null) return stored;
  const options = { withKeys: true, signal: run.signal };
  const reached = all.filter(({ host }) => deps.port.isReachable(host.hostId));
  const found = (await Promise.all(reached.map(({ host }) => scanHost(deps, host, options)))).flat();
  return newestDuties(found.flatMap(({ nodes }) => nodes).filter(({ config }) => config?.clusterId === clusterId));
}

export async function storeDuties(
  { deps, cluster }: ClusterStepContext,
  edit: DutiesEdit['edit'],
  before: DutiesFile | null,
) {
  const { dir } = deps.keysOf(cluster.clusterId);
  const { duties, secrets } = edit(before ?? NO_DUTIES);
  const file = { duties: { ...duties, revision: (before?.duties.revision ?? 0) + 1 }, secrets };
  await saveDutySecrets(dir, file, () =>
    deps.store.putCluster({ ...deps.store.cluster(cluster.clusterId), duties: file.duties }),
  );
  return file;
}

function judge(
  { cluster }: ClusterStepContext,
  { member, host }: NodeOnHost,
  loading: FileLoadResult,
): OperationStepResult {
  if (loading === 'down') return { state: 'succeeded', detail: `${member.name} will load the settings when it starts` };
  if (loading === 'loaded') return { state: 'succeeded', detail: `${member.name} has loaded the settings` };
  throw new FailureError({
    kind: 'notAsWanted',
    host: host.name,
    message: `${member.name} received the settings, but did not confirm loading them.`,
    nextStep: `Apply the plan of ${cluster.name}.`,
  });
}

function inEffectNowhere(cluster: string, error: unknown): FailureError {
  return new FailureError({
    kind: 'hostsLeft',
    message: `The change is stored, but is not in effect on any node. ${failureOf(error).message}`,
    nextStep: `Apply the plan of ${cluster}.`,
    remedies: [{ kind: 'applyPlan', cluster }],
  });
}
