/** Collects the contents of a bundle. A part that is unavailable is listed in `missing`, and the rest is collected. */
import { hostname } from 'node:os';
import { isWildcard } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { BUNDLE_FORMAT, type Bundle, type BundleRequest, MOST_EXPLANATIONS } from '../../../contract/bundle.ts';
import type { Facts } from '../../../contract/causes.ts';
import type { FleetSnapshot } from '../../../contract/fleet.ts';
import { networkOf } from '../../../contract/host-network.ts';
import { hasCause, periodAround } from '../../../contract/incidents.ts';
import { previewApply } from '../../changes/clusters/provisioning.ts';
import type { ClusterContext } from '../../changes/install/host/context.ts';
import { gatherFacts } from '../causes/causes.ts';
import { explain } from '../causes/explain.ts';
import { AFTER_MS, BEFORE_MS } from '../causes/facts.ts';
import { happeningsIn, SEARCHED_ACTIONS } from '../tracking/happenings.ts';
import type { IncidentCallParts } from '../tracking/incident-calls.ts';
import { periodJournal } from '../tracking/period-journal.ts';
import { readAttachments } from './attachments.ts';
import { nodeFiles } from './node-files.ts';
import { addressReplacer, machinesIn } from './pure/addresses.ts';
import { withoutCertificateName, withoutClientNames } from './pure/client-names.ts';
import { withoutKeyNames } from './pure/key-names.ts';
import { scrubbed } from './pure/scrub.ts';
import { wholeHistory } from './whole-history.ts';

export interface BundleParts extends IncidentCallParts, Pick<ClusterContext, 'shipping' | 'seeds'> {
  readonly fleet: { snapshot(): FleetSnapshot };
}

/** Throws FailureError `notFound`. */
export async function gatherBundle(parts: BundleParts, request: BundleRequest): Promise<Bundle> {
  const { clusterId, ...asked } = request;
  const { fromUnixMs, toUnixMs } = asked;
  const period = { clusterId, fromUnixMs, toUnixMs };
  // One after the other, which bounds the memory.
  await parts.watch.catchUp(clusterId);
  await parts.gaps.fill(clusterId, period);
  const found = await gatherFacts(parts, period);
  const named = request.keyNames ? found : withoutKeyNames(found);
  const facts = request.replaceAddresses ? withoutClientNames(named) : named;
  const happenings = happeningsIn(parts, period);
  const [figures, journal, state] = await Promise.all([
    wholeHistory(parts, happenings, period),
    periodJournal(parts, period),
    presentState(parts, clusterId),
  ]);
  const incidents = request.replaceAddresses ? happenings.incidents.map(withoutCertificateName) : happenings.incidents;
  const explained = [
    period,
    ...incidents.filter(hasCause).map((incident) => periodAround(incident, toUnixMs, incidents)),
  ];
  const bundle: Bundle = {
    ...BUNDLE_FORMAT,
    madeAtUnixMs: parts.clock(),
    ...asked,
    ...happenings,
    incidents,
    missing: [
      ...facts.nodes.flatMap(({ name, problem, samples }) =>
        problem === null && samples.length > 0
          ? []
          : [`Recording of ${name}: ${problem ?? 'it has no data for this period.'}`],
      ),
      ...[happenings, figures, journal, state].flatMap(({ missing }) => missing),
    ],
    history: figures.history,
    faults: facts.faults,
    marks: parts.marks
      .list(clusterId)
      .filter((one) => one.fromUnixMs <= toUnixMs && (one.toUnixMs ?? toUnixMs) >= fromUnixMs),
    journal: journal.entries,
    explanations: explained
      .slice(0, MOST_EXPLANATIONS)
      .map((part) =>
        explain(
          narrowed({ ...facts, incidents, fromUnixMs: Math.max(fromUnixMs, part.fromUnixMs), toUnixMs: part.toUnixMs }),
          'UTC',
        ),
      ),
    attachments: [
      ...state.attachments,
      ...facts.nodes.map((content) => ({ name: `Recording of ${content.name}`, content })),
    ],
  };
  return scrubbed(bundle, request.replaceAddresses ? addressReplacer(machineNames(parts, bundle)) : (text) => text);
}

/** Leaves out the samples that a read of only this period would not have. */
function narrowed(facts: Facts): Facts {
  const isNear = ({ atUnixMs, spanMs }: { atUnixMs: number; spanMs: number }) =>
    atUnixMs >= facts.fromUnixMs - BEFORE_MS && atUnixMs - spanMs <= facts.toUnixMs + AFTER_MS;
  const nodes = facts.nodes.map((node) => ({
    ...node,
    samples: node.samples.filter(isNear),
    traffic: node.traffic?.filter(isNear),
  }));
  return { ...facts, nodes };
}

async function presentState(parts: BundleParts, clusterId: string) {
  const { store, fleet } = parts;
  const cluster = store.cluster(clusterId);
  const members = store.listMembers(clusterId);
  const wanted = new Map<string, () => Promise<unknown>>([
    ['Versions', async () => versionsIn(fleet.snapshot(), clusterId)],
    ['Cluster', async () => ({ ...cluster, members })],
    ['Plan', () => previewApply(parts, cluster)],
  ]);
  for (const member of members) {
    const { configuration, inspection } = nodeFiles(parts, cluster, member);
    wanted.set(`Configuration of ${member.name}`, configuration).set(`Data directory of ${member.name}`, inspection);
  }
  return await readAttachments(wanted);
}

function versionsIn({ engineVersion, clusters, hosts }: FleetSnapshot, clusterId: string) {
  const nodes = clusters
    .find((cluster) => cluster.clusterId === clusterId)
    ?.nodes.map(({ name, hostId, sample, lastKnown }) => {
      const {
        os = null,
        kernel = null,
        architecture = null,
        libc = null,
      } = hosts.find((host) => host.hostId === hostId)?.facts ?? {};
      return { name, version: (sample ?? lastKnown?.sample)?.version ?? null, os, kernel, architecture, libc };
    });
  return { engineVersion, nodes };
}

/** All names by which the fleet's machines and the operators' computers are or were known. */
function machineNames({ store, audit }: BundleParts, { outline, notes }: Bundle): string[] {
  const { clusterId } = outline;
  const proxy = store.cluster(clusterId).duties?.proxy;
  const jumpHosts = (via: string | null) =>
    via === null || via === 'none'
      ? []
      : via.split(',').map((jump) => jump.replace(/^(ssh:\/\/)?(.*@)?|:\d+\/?$/g, ''));
  return [
    hostname(),
    ...outline.members.map(({ hostName }) => hostName),
    ...audit.list({ limit: SEARCHED_ACTIONS }).flatMap(machinesIn),
    ...notes.map(({ who }) => who.split('@').at(-1)),
    ...store
      .listHosts()
      .flatMap(({ name, address, alias, via, facts }) => [name, address, alias, facts?.hostname, ...jumpHosts(via)]),
    ...store.listHosts().flatMap((host) => Object.values(networkOf(host)).filter((one) => !isWildcard(one ?? ''))),
    ...store
      .listMembers(clusterId)
      .flatMap((one) => [one.address, one.loggedAddress, one.loggedClientAddress, ...(one.formerAddresses ?? [])]),
    ...store.cluster(clusterId).founders.flatMap(({ address, clientAddress }) => [address, clientAddress]),
    ...(store.cluster(clusterId).settings?.tlsSans ?? []),
    proxy && new URL(proxy.url).hostname,
    ...(proxy?.except ?? []).map((one) => one.replace(/^\*?\./, '')),
  ].flatMap((name) => name ?? []);
}
