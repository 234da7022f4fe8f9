/** The entry `proxy` of a cluster file. */
import { describeProxy, type NewProxy } from '../../../contract/basics/proxy.ts';
import { alertSettingsChange } from '../clusters/alerts/changes.ts';
import { storedProxyPassword, proxySettingsOf, withProxy } from '../clusters/alerts/proxy.ts';
import { NO_DUTIES, storedDuties, type WantedDuties } from '../install/cluster/duties.ts';
import { canonicalJson } from '../install/plan/canonical-json.ts';
import type { ClusterFileSectionInput } from './alert-steps.ts';
import {
  beginSubChange,
  clusterIdOf,
  type ClusterFilePlanContext,
  type ClusterFileApplyContext,
  type ClusterFilePlanStep,
} from './parts.ts';

/** A file without the entry leaves the proxy as it is. Throws FailureError `badClusterFile`. */
export async function planProxySteps(
  deps: ClusterFilePlanContext,
  given: ClusterFileSectionInput,
): Promise<ClusterFilePlanStep[]> {
  const { file } = given.read;
  if (file.proxy === undefined) return [];
  const now = (given.cluster && (await storedDuties(deps, given.cluster.clusterId))) ?? NO_DUTIES;
  const proxy = await proxyIn(given, now);
  if (canonicalJson(withProxy(now, proxy)) === canonicalJson(now)) return [];
  const changes = [{ kind: 'proxy', proxy } as const];
  const begin = (work: ClusterFileApplyContext) =>
    beginSubChange(work, alertSettingsChange, { order: { clusterId: clusterIdOf(work, file.name), changes } });
  return [{ title: `Proxy: ${proxy === null ? 'none' : describeProxy(proxy)}`, isDuty: true, begin }];
}

async function proxyIn(
  { read: { file, refuse }, files }: ClusterFileSectionInput,
  now: WantedDuties,
): Promise<NewProxy | null> {
  const { proxy: entry = 'off' } = file;
  if (typeof entry === 'string') return entry === 'off' ? null : proxySettingsOf({ url: entry, except: [] });
  const proxy = proxySettingsOf(entry);
  const at = ['proxy', 'secret-file'];
  if (proxy.user === undefined)
    return entry['secret-file'] === undefined ? proxy : refuse(at, '"secret-file" needs a "user".');
  const destination = `${proxy.url} as ${proxy.user}`;
  const password =
    (await files.secret(at, entry['secret-file'], destination)) ??
    storedProxyPassword(now, proxy) ??
    refuse(at, `the cluster does not have the password for ${destination}: specify "secret-file".`);
  return { ...proxy, password };
}
