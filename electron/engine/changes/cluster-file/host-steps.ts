/** The steps that bring the fleet's records of hosts to what the file says. */
import type { HostChange } from '../../../contract/host-change.ts';
import { formatLabels } from '../../../contract/labels.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { failureAsAdvice, objectionFields } from '../../state/failures/pure/advice.ts';
import { beginHostChange } from '../host-address/host-change.ts';
import { loginDifferences, type FileHost, hasOtherLogin } from './file-hosts.ts';
import type { FilePlanContext, FileApplyContext, PlanObjections, FilePlanStep } from './parts.ts';

/** Contacts the hosts whose login stays, so that their reachability is known. Refuses a key that is not the file's. */
export async function contactHosts({ hosts }: FilePlanContext, wanted: readonly FileHost[]): Promise<PlanObjections[]> {
  const meet = async ({ entry, login, stored }: FileHost): Promise<PlanObjections> => {
    if (stored === null || hasOtherLogin(stored, login)) return {};
    // A failure appears in the host's reachability.
    await hosts.gather(stored.hostId, undefined, { again: true }).catch(() => null);
    if (entry.fingerprint === undefined || !hosts.isReachable(stored.hostId)) return {};
    // For a reachable host, `trustKey` only compares the fingerprint with the known key.
    return hosts.trustKey(stored.hostId, entry.fingerprint).then(
      () => ({}),
      (error: unknown) => objectionFields([failureAsAdvice(failureOf(error))], []),
    );
  };
  return Promise.all(wanted.map(meet));
}

/** `clusterId`: the file's cluster. Other clusters on a changed host are updated under their own locks. */
export async function hostSteps(
  parts: FilePlanContext,
  wanted: readonly FileHost[],
  clusterId?: string,
): Promise<FilePlanStep[]> {
  const steps = wanted.flatMap((host) => labelSteps(parts, host));
  // One by one, because the preview of a new address listens on the ports of the host's peers.
  for (const host of wanted) steps.push(...(await changeSteps(parts, host, clusterId)));
  return steps;
}

export function hasOtherLabels({ stored, login }: FileHost): boolean {
  return stored !== null && formatLabels(stored).join() !== formatLabels(login).join();
}

function labelSteps({ calls }: FilePlanContext, host: FileHost): FilePlanStep[] {
  const { stored, login } = host;
  if (stored === null || !hasOtherLabels(host)) return [];
  const [was, is] = [stored, login].map((one) => formatLabels(one).join(' ') || 'none');
  const dropped = Object.fromEntries(Object.keys(stored.labels ?? {}).map((key) => [key, null]));
  const begin = async () => {
    await calls.hosts.label({ hostId: stored.hostId, labels: { ...dropped, ...login.labels } });
    return [];
  };
  return [{ title: `Change the labels of ${login.name} from ${was} to ${is}`, begin }];
}

async function changeSteps(
  { calls }: FilePlanContext,
  { entry, login, stored }: FileHost,
  clusterId?: string,
): Promise<FilePlanStep[]> {
  const fields = stored === null ? [] : loginDifferences(stored, login);
  if (stored === null || fields.length === 0) return [];
  const change: HostChange = {
    hostId: stored.hostId,
    fingerprint: entry.fingerprint,
    ...Object.fromEntries(fields.map((field) => [field, login[field] ?? null])),
  };
  const preview = await calls.hosts.previewChange(change);
  const begin = async ({ parts, asPart }: FileApplyContext) =>
    (await beginHostChange(parts, { ...change, consents: preview.consents }, { clusterId, asPart })).operations;
  return [{ ...preview, begin }];
}
