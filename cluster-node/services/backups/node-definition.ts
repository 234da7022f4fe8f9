/** The cluster's definition as this node has it, for its backups. */

import type { ClientLimits } from '../../server/api/limits/client-limits.ts';
import { parseCertificates } from '../../server/net/current-tls.ts';
import type { DutiesFileMonitor } from '../../server/startup/duties-monitor.ts';
import type { LoadedNodeConfig } from '../../server/startup/load-config.ts';
import { clusterSettingsSchema } from '../../shared/contract/cluster/cluster-settings.ts';
import { hostNamesIn, LOOPBACK_NAMES } from '../../shared/contract/cluster/host-names.ts';
import { clientAddressOf, clientEndpointOf } from '../../shared/contract/cluster/node-addresses.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import { EMPTY_TRUST_STORE } from '../../shared/contract/cluster/trust.ts';
import { hostPaths } from '../../shared/contract/host/host-layout.ts';
import {
  type ClusterDefinition,
  lastingClientLimits,
  sharedPortsOf,
} from '../../shared/contract/services/definition.ts';
import type { NodeDuties } from '../../shared/contract/services/duties.ts';
import type { DefinitionSource } from './node-backups.ts';

export interface DefinitionParts {
  readonly loaded: Pick<LoadedNodeConfig, 'config' | 'self' | 'peerTls' | 'clientTls' | 'dutiesPath'>;
  readonly membership: { readonly members: readonly MemberAddress[] };
}

interface Deps extends DefinitionParts {
  readonly loaded: LoadedNodeConfig;
  readonly duties: Pick<DutiesFileMonitor, 'follow' | 'loaded'>;
  readonly limits: Pick<ClientLimits, 'active'>;
}

export function createDefinitionSource(deps: Deps): DefinitionSource {
  const { loaded, duties } = deps;
  let current: NodeDuties | undefined;
  duties.follow((file) => (current = file?.duties));
  // Silences and limits end by themselves, and are set when the cluster has no time for a backup.
  const lasting = () => {
    const { backups, proxy, alerts } = current ?? {};
    return JSON.stringify([
      loaded.peerTls.ca,
      loaded.clientTls?.cert,
      loaded.clientTls?.trust,
      backups,
      proxy,
      { ...alerts, silences: [] },
    ]);
  };
  return {
    read: () => ({
      ...nodeDefinitionOf(deps),
      clientLimits: lastingClientLimits(deps.limits.active(), Date.now()),
      duties: current,
    }),
    follow(listener) {
      listener(loaded.writtenAtUnixMs);
      void duties.loaded.then(() => {
        let known = lasting();
        const check = () => {
          if (known !== lasting()) listener(Date.now());
          known = lasting();
        };
        duties.follow(check);
        loaded.clientTls?.onChange?.(check);
      });
    },
  };
}

/** Without the duties and the limits on clients. */
export function nodeDefinitionOf({
  loaded,
  membership: { members },
}: DefinitionParts): Omit<ClusterDefinition, 'clientLimits'> {
  const { config, self, peerTls, clientTls, dutiesPath } = loaded;
  const { heartbeatMs, electionTimeoutMs } = config;
  const { roots, clientCas, revoked } = clientTls?.trust ?? EMPTY_TRUST_STORE;
  const [own, ...chain] = parseCertificates(clientTls?.cert ?? '');
  const root = parseCertificates(roots.join('')).find((one) => chain.at(-1)?.checkIssued(one));
  // The configuration omits the additional names, so that a change of them restarts no node.
  const unasked = new Set([clientAddressOf(self), ...(root ? [] : LOOPBACK_NAMES)]);
  const tlsSans = hostNamesIn(own)
    .filter((name) => !unasked.has(name))
    .toSorted();
  return {
    place: dutiesPath.startsWith(`${hostPaths('system').nodesDir}/`) ? 'system' : 'home',
    ports: sharedPortsOf(members),
    endpoints: members.map((member) => `https://${clientEndpointOf(member)}`),
    heartbeatMs,
    electionTimeoutMs,
    settings: { ...clusterSettingsSchema.parse(config), ...(tlsSans.length > 0 && { tlsSans }) },
    authorities: parseCertificates(peerTls.ca).map(String),
    ...(root && { issuer: [...new Set([...chain, root].map(String))] }),
    clientCas,
    revoked,
  };
}
