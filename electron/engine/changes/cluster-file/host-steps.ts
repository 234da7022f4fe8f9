/** The steps that bring the fleet's records of hosts to what the file says. */
import type { HostChange } from '../../../contract/changes/host-change.ts';
import { formatLabels } from '../../../contract/model/labels.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { failureAsAdvice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { beginHostChange } from '../hosts/address/host-change.ts';
import { loginDifferences, type ClusterFileHost, loginsDiffer } from './file-hosts.ts';
import type { ClusterFilePlanContext, ClusterFileApplyContext, PlanObjections, ClusterFilePlanStep } from './parts.ts';
import { previewChange } from '../../../contract/change-kinds.ts';

/** Contacts the hosts whose login stays, so that their reachability is known. Refuses a key that is not the file's. */
export async function contactHosts(
  { hosts }: ClusterFilePlanContext,
  wanted: readonly ClusterFileHost[],
): Promise<PlanObjections[]> {
  const meet = async ({ entry, login, stored }: ClusterFileHost): Promise<PlanObjections> => {
    if (stored === null || loginsDiffer(stored, login)) return {};
    // A failure appears in the host's reachability.
    await hosts.gather(stored.hostId, undefined, { again: true }).catch(() => null);
    if (entry.fingerprint === undefined || !hosts.isReachable(stored.hostId)) return {};
    // For a reachable host, `trustKey` only compares the fingerprint with the known key.
    return hosts.trustKey(stored.hostId, entry.fingerprint).then(
      () => ({}),
      (error: unknown) => refusalAndWarningFields([failureAsAdvice(failureOf(error))], []),
    );
  };
  return Promise.all(wanted.map(meet));
}

/** `clusterId`: the file's cluster. Other clusters on a changed host are updated under their own locks. */
export async function planFleetHostSteps(
  deps: ClusterFilePlanContext,
  wanted: readonly ClusterFileHost[],
  clusterId?: string,
): Promise<ClusterFilePlanStep[]> {
  const steps = wanted.flatMap((host) => labelSteps(deps, host));
  // One by one, because the preview of a new address listens on the ports of the host's peers.
  for (const host of wanted) steps.push(...(await changeSteps(deps, host, clusterId)));
  return steps;
}

export function hostLabelsDiffer({ stored, login }: ClusterFileHost): boolean {
  return stored !== null && formatLabels(stored).join() !== formatLabels(login).join();
}

function labelSteps({ calls }: ClusterFilePlanContext, host: ClusterFileHost): ClusterFilePlanStep[] {
  const { stored, login } = host;
  if (stored === null || !hostLabelsDiffer(host)) return [];
  const [was, is] = [stored, login].map((one) => formatLabels(one).join(' ') || 'none');
  const dropped = Object.fromEntries(Object.keys(stored.labels ?? {}).map((key) => [key, null]));
  const begin = async () => {
    await calls.hosts.label({ hostId: stored.hostId, labels: { ...dropped, ...login.labels } });
    return [];
  };
  return [{ title: `Change the labels of ${login.name} from ${was} to ${is}`, begin }];
}

async function changeSteps(
  { calls }: ClusterFilePlanContext,
  { entry, login, stored }: ClusterFileHost,
  clusterId?: string,
): Promise<ClusterFilePlanStep[]> {
  const fields = stored === null ? [] : loginDifferences(stored, login);
  if (stored === null || fields.length === 0) return [];
  const change: HostChange = {
    hostId: stored.hostId,
    fingerprint: entry.fingerprint,
    ...Object.fromEntries(fields.map((field) => [field, login[field] ?? null])),
  };
  const preview = await previewChange(calls, { kind: 'hostChange', ...change });
  const order = { ...change, consents: preview.consents };
  const begin = async ({ deps, asPart }: ClusterFileApplyContext) =>
    (await beginHostChange(deps, { ...asPart, order }, { clusterId, asPart })).operations;
  return [{ ...preview, begin }];
}
