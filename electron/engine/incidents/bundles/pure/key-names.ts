/** Replaces the prefixes of keys by "prefix-1/", "prefix-2/" and so on. Explanations made afterwards cannot name them. */
import type { RecordedEvent } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { ClientTraffic } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { IncidentFacts } from '../../../../contract/incidents/causes.ts';

export function withoutKeyNames(facts: IncidentFacts): IncidentFacts {
  const given = new Map<string, string>();
  const disguised = <Row extends { readonly prefix?: string | null | undefined }>(row: Row): Row => {
    if (!row.prefix) return row;
    const prefix = given.get(row.prefix) ?? `prefix-${given.size + 1}/`;
    given.set(row.prefix, prefix);
    return { ...row, prefix };
  };
  const clean = (traffic: ClientTraffic): ClientTraffic => ({
    ...traffic,
    prefixes: traffic.prefixes.map(disguised),
    ...(traffic.conflicts && { conflicts: traffic.conflicts.map(disguised) }),
    ...(traffic.events && { events: traffic.events.map(disguised) }),
    slowest: traffic.slowest.map(disguised),
    largest: traffic.largest.map(disguised),
  });
  const ofEvent = (event: RecordedEvent) =>
    event.deletion ? { ...event, deletion: disguised(event.deletion) } : event;
  const nodes = facts.nodes.map((node) => ({
    ...node,
    events: node.events.map(ofEvent),
    traffic: node.traffic?.map(clean),
  }));
  return { ...facts, nodes };
}
