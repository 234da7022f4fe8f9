/** Plans the steps from any current state to the state that a cluster file describes. Changes nothing. */

import { type ClusterFile, clusterFileKeyOfSetting } from '../../../contract/changes/cluster-file-format.ts';
import type { ClusterFilePlan, ClusterFileInput } from '../../../contract/changes/cluster-files.ts';
import { applySettingsChange } from '../../../contract/model/settings.ts';
import { emptyLeaderSiteWarning } from '../../monitoring/status/leader-site.ts';
import { plannedDomainTolerance, domainLossWarnings } from '../../monitoring/status/survival.ts';
import { failureAsAdvice, refusalAndWarningFields, remediesOf } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { sha256 } from '../install/host/inspect-host.ts';
import { canonicalJson } from '../install/plan/canonical-json.ts';
import { planAlertSteps } from './alert-steps.ts';
import { planBackupSettingsSteps } from './backup-steps.ts';
import { planCaSteps, clientCasOf } from './ca-steps.ts';
import { loginsDiffer, resolveClusterFileHosts, isHostKeyUnknown, isHostReady } from './file-hosts.ts';
import { hostLabelsDiffer, planFleetHostSteps, contactHosts } from './host-steps.ts';
import { referencedFiles } from './named-files.ts';
import { planClusterCreationSteps } from './new-cluster.ts';
import type { ClusterFilePlanContext, PlanObjections, ClusterFilePlanDraft } from './parts.ts';
import { planExistingClusterSteps } from './present-cluster.ts';
import { planProxySteps } from './proxy-steps.ts';
import { type ParsedClusterFile, readClusterFile } from './read-file.ts';
import { planStandbySteps } from './standby-steps.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { upgradeNeedOf } from '../../state/store/upgrade-need.ts';
import { pairObjections } from '../pairs/situation.ts';
import { service } from '../pairs/table.ts';

export interface ClusterFileFacts
  extends ClusterFilePlanDraft,
    Pick<ClusterFilePlan, 'newHosts' | 'survival' | 'secretFiles'> {
  readonly file: ClusterFile;
  readonly clientCas: readonly string[];
  /** null: the cluster does not exist yet. */
  readonly cluster: StoredCluster | null;
}

/** Previews the change of each step. Throws FailureError `badClusterFile`. */
export async function observeClusterFile(
  deps: ClusterFilePlanContext,
  given: ClusterFileInput,
): Promise<ClusterFileFacts> {
  const read = readClusterFile(given.text, given.source);
  await deps.calls.fleet.get({ follow: read.file.name });
  const hosts = await resolveClusterFileHosts(deps, read, given.folder);
  const cluster = deps.store.listClusters().find(({ name }) => name === read.file.name) ?? null;
  // The call's input does not name the cluster, so it has passed the upgrade gate.
  const upgrade = cluster && upgradeNeedOf(deps.store, cluster);
  if (upgrade) throw new FailureError(upgrade);
  const file = withPresentRecording(read, cluster);
  const files = referencedFiles(deps, read, given.folder);
  const clientCas = await clientCasOf(deps, read, { files, cluster });
  const met = await contactHosts(deps, hosts);
  const ofHosts = await planFleetHostSteps(deps, hosts, cluster?.clusterId);
  const missing = hosts.filter(
    ({ stored, login }) => stored === null || (isHostKeyUnknown(deps, stored) && !loginsDiffer(stored, login)),
  );
  const ofCluster = await (cluster === null
    ? planClusterCreationSteps(deps, {
        file,
        hosts,
        clientCas,
        isKnown: hosts.every((host) => isHostReady(deps, host) && !hostLabelsDiffer(host)),
      })
    : planExistingClusterSteps(deps, { file, hosts, cluster }));
  const ofCas = await planCaSteps(deps, { file, hosts, cluster, clientCas });
  const ofProxy = await planProxySteps(deps, { read, files, cluster });
  const ofAlerts = await planAlertSteps(deps, { read, files, cluster });
  const ofBackups = await planBackupSettingsSteps(deps, { read, files, cluster });
  const ofStandbys = await planStandbySteps(deps, cluster);
  const steps = [ofHosts, ofCluster.steps, ofCas.steps, ofProxy, ofAlerts, ofBackups, ofStandbys.steps].flat();
  const logins = hosts.map(({ login }) => login);
  const survival = plannedDomainTolerance(logins);
  const noSite = emptyLeaderSiteWarning(file.settings.settings.leaderSite, logins);
  const placing = cluster === null ? { refusals: noSite } : { warnings: noSite };
  const objections: PlanObjections[] = [
    ...met,
    ...(cluster && steps.some(({ changesService }) => changesService) ? [serviceObjections(deps, cluster)] : []),
    ...steps,
    ...ofCluster.objections,
    ofCas,
    ofStandbys,
    placing,
    { warnings: domainLossWarnings(survival) },
  ];
  const newHosts = missing.map(({ entry, login: { name, user, address, port, via } }) => ({
    name,
    login: `${user}@${address}, port ${port}${via === null ? '' : `, via ${via}`}`,
    fingerprint: entry.fingerprint ?? null,
  }));
  const { secretFiles } = files;
  return { file, clientCas, secretFiles, cluster, newHosts, steps, onHosts: ofCluster.onHosts, survival, objections };
}

function serviceObjections(deps: ClusterFilePlanContext, { clusterId }: StoredCluster): PlanObjections {
  const { refusal, warnings } = pairObjections(deps, clusterId, service);
  return refusalAndWarningFields(refusal ? [failureAsAdvice(refusal.failure)] : [], warnings);
}

/** Unlike the other settings, “Record changes” keeps its value if the file omits it. */
function withPresentRecording({ file, has }: ParsedClusterFile, cluster: StoredCluster | null): ClusterFile {
  if (cluster === null || has(['settings', clusterFileKeyOfSetting('recordChanges')])) return file;
  const settings = applySettingsChange(file.settings.settings, {
    recordChanges: cluster.settings?.recordChanges ?? null,
  });
  return { ...file, settings: { ...file.settings, settings } };
}

/** Pure. */
export function clusterFilePlanOf(facts: ClusterFileFacts): ClusterFilePlan {
  const { file, clientCas, cluster, newHosts, steps, onHosts, survival, objections } = facts;
  const refusals = [...new Set(objections.flatMap((one) => one.refusals ?? []))];
  const risks = [...new Map(objections.flatMap((one) => one.risks ?? []).map((risk) => [risk.text, risk])).values()];
  const shown = {
    name: file.name,
    clusterId: cluster?.clusterId ?? null,
    stopsWrites: steps.some(({ stopsWrites }) => stopsWrites),
  };
  // Omit the hosts' plan of a new cluster from the hash, because each such plan generates new ids and picks free ports
  // again.
  const agreed = {
    ...shown,
    file,
    clientCas,
    titles: steps.map(({ title }) => title),
    outages: steps.map(({ stopsWrites = false }) => stopsWrites),
    // Other risks may appear only once new hosts are added, which must not change the hash.
    subjects: risks.filter(({ kind }) => kind === 'deletion' || kind === 'downgrade').map(({ subject }) => subject),
    generation: cluster?.generation?.number,
    onHosts: cluster && onHosts?.hash,
  };
  return {
    ...shown,
    title: `Apply the cluster file for ${file.name}`,
    runs: steps.map(({ title }) => title),
    newHosts,
    steps: steps.map(({ title, runs = [], quorums = [], stopsWrites = false }) => ({
      title,
      runs,
      quorums,
      stopsWrites,
    })),
    secretFiles: facts.secretFiles,
    onHosts,
    survival,
    refusals,
    warnings: [...new Set(objections.flatMap((one) => one.warnings ?? []))],
    risks,
    ...remediesOf(objections),
    hash: refusals.length > 0 ? null : sha256(canonicalJson(agreed)).slice(0, 16),
  };
}
