/** A cluster's timeouts and settings between `configure` and the apply that sends them to the nodes. Pure. */
import { clusterSettingsSchema } from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type ConfiguredSettings,
  changedSettingNames,
  describeSetting,
  settingValuesOf,
} from '../../../../contract/model/settings.ts';
import type { StoredCluster } from '../records.ts';

type Applied = NonNullable<StoredCluster['lastApplied']>;
type WithSettings = ConfiguredSettings & Pick<StoredCluster, 'lastApplied' | 'pendingSettings'>;

function configuredOf({ heartbeatMs, electionTimeoutMs, settings = {} }: ConfiguredSettings): Applied {
  return { heartbeatMs, electionTimeoutMs, settings };
}

/** An apply or an abandonment removes only `lastApplied`, which invalidates `pendingSettings`. */
function notesOf({ lastApplied, pendingSettings }: WithSettings) {
  return (lastApplied && pendingSettings) ?? { shared: [], conflicts: [] };
}

/** Saves `wanted` as pending. A reverted change is no longer pending, and saving a new value clears that setting's conflict. */
export function withPendingSettings(cluster: StoredCluster, wanted: Applied): StoredCluster {
  const { lastApplied = configuredOf(cluster) } = cluster;
  if (changedSettingNames(lastApplied, wanted).length === 0)
    return { ...cluster, ...wanted, lastApplied: undefined, pendingSettings: undefined };
  const changed: readonly string[] = changedSettingNames(cluster, wanted);
  const { shared, conflicts } = notesOf(cluster);
  const isKept = (name: string) => !changed.includes(name);
  const pendingSettings = { shared: shared.filter(isKept), conflicts: conflicts.filter(isKept) };
  return { ...cluster, ...wanted, lastApplied, pendingSettings };
}

/**
 * The settings for the cluster's record. Other consoles see saved settings only once a change has begun to send them to
 * the nodes.
 */
export function withoutPendingSettings(cluster: StoredCluster): StoredCluster {
  return cluster.lifecycle === 'provisioned' ? { ...cluster, ...cluster.lastApplied, lastApplied: undefined } : cluster;
}

/** The settings of a newer record, with the values that were saved on this console and are not applied yet. */
export function withLocalPendingSettings(recorded: WithSettings, here: WithSettings | null): WithSettings {
  const applied = recorded.lastApplied ?? configuredOf(recorded);
  const before = here?.lastApplied ?? here ?? recorded;
  const notes = notesOf(here ?? recorded);
  const differing = changedSettingNames(here ?? recorded, recorded);
  const own = changedSettingNames(before, here ?? recorded).filter((name) => !notes.shared.includes(name));
  const kept = own.filter((name) => differing.includes(name));
  const values = Object.fromEntries(kept.map((name) => [name, settingValuesOf(here ?? recorded)[name]]));
  const wanted = kept.length === 0 ? recorded : configuredFrom({ ...settingValuesOf(recorded), ...values });
  const { heartbeatMs, electionTimeoutMs, settings } = wanted;
  if (changedSettingNames(applied, wanted).length === 0)
    return { heartbeatMs, electionTimeoutMs, settings, lastApplied: undefined, pendingSettings: undefined };
  const changedThere = changedSettingNames(before, recorded);
  const pendingSettings = {
    shared: changedSettingNames(applied, recorded).filter((name) => !own.includes(name)),
    conflicts: kept.filter((name) => changedThere.includes(name) || notes.conflicts.includes(name)),
  };
  return { heartbeatMs, electionTimeoutMs, settings, lastApplied: applied, pendingSettings };
}

function configuredFrom({ heartbeatMs, electionTimeoutMs, ...settings }: ReturnType<typeof settingValuesOf>): Applied {
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return { heartbeatMs, electionTimeoutMs, settings: clusterSettingsSchema.parse(Object.fromEntries(given)) };
}

/** null: no setting that waits for an apply was changed by another console after it was saved here. */
export function describeSettingsConflict(cluster: WithSettings): string | null {
  const { lastApplied = cluster } = cluster;
  const names = changedSettingNames(lastApplied, cluster).filter((name) => notesOf(cluster).conflicts.includes(name));
  if (names.length === 0) return null;
  const say = (configured: ConfiguredSettings) => formatList(names.map((name) => describeSetting(name, configured)));
  return `Settings conflict: this console saved ${say(cluster)}, but another console has changed that since, and the last applied value is ${say(lastApplied)}. Apply the plan to use this console's value, or abandon the change to discard it.`;
}

/**
 * The additional names to issue certificates with. Newly configured names take effect when an apply begins. After an
 * unfinished change, clients may use the old or the new names.
 */
export function activeTlsSans(
  cluster: Pick<StoredCluster, 'lifecycle' | 'settings' | 'lastApplied'>,
): readonly string[] {
  const [saved = [], applied = []] = [cluster, cluster.lastApplied ?? cluster].map(({ settings }) => settings?.tlsSans);
  if (cluster.lifecycle === 'incomplete') return [...new Set([...saved, ...applied])];
  return cluster.lifecycle === 'provisioned' ? applied : saved;
}
