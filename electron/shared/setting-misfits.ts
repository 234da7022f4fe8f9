/** Finds new settings that cannot work on a cluster's nodes. The engine refuses them, and the console marks their fields. */
import { type Labelled, labelOf } from '../contract/model/labels.ts';
import type { SettingsChange } from '../contract/model/settings.ts';

export interface SettingsTarget {
  readonly nodes: readonly { readonly peerPort: number; readonly clientPort: number }[];
  /** The hosts of these nodes. */
  readonly hosts: readonly Labelled[];
}

/** The reason for each setting that does not fit. */
export function settingMisfitsOf(
  { listenMetrics, leaderSite }: SettingsChange,
  { nodes, hosts }: SettingsTarget,
): { listenMetrics?: string; leaderSite?: string } {
  const port = listenMetrics?.port;
  const isPortTaken = nodes.some(({ peerPort, clientPort }) => port === peerPort || port === clientPort);
  const isSiteEmpty = leaderSite && hosts.every((host) => labelOf(host, 'site') !== leaderSite);
  return {
    ...(isPortTaken && { listenMetrics: 'a node uses this port for peers or clients' }),
    ...(isSiteEmpty && { leaderSite: `no host of the cluster has the label site=${leaderSite}` }),
  };
}
