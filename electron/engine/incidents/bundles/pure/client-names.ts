/**
 * Replaces the names of clients and of changes' authors, which are often those of machines, by "client-1", "client-2" and
 * so on. Explanations made afterwards cannot name them.
 */
import type { RecordedEvent } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { type Client, isConsoleClient } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { RevisionAuthor } from '../../../../../cluster-node/shared/contract/clients/stamp.ts';
import type { ClientTraffic } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { IncidentFacts } from '../../../../contract/incidents/causes.ts';
import type { Incident } from '../../../../contract/incidents/incidents.ts';

export function withoutClientNames(facts: IncidentFacts): IncidentFacts {
  const given = new Map<string, string>();
  const nameFor = (name: string | null) => {
    if (!name) return name;
    const other = given.get(name) ?? `client-${given.size + 1}`;
    given.set(name, other);
    return other;
  };
  // A certificate's name is also the client's user name, so replace both.
  const disguised = <One extends Client>(one: One): One =>
    isConsoleClient(one) ? one : { ...one, certificate: nameFor(one.certificate), user: nameFor(one.user) };
  const ofRequest = (request: ClientTraffic['slowest'][number]) => ({ ...request, client: disguised(request.client) });
  const clean = (traffic: ClientTraffic): ClientTraffic => ({
    ...traffic,
    clients: traffic.clients.map(disguised),
    ...(traffic.unlisted && { unlisted: traffic.unlisted.map(disguised) }),
    ...(traffic.holdings && { holdings: traffic.holdings.map(disguised) }),
    ...(traffic.compactions && { compactions: traffic.compactions.map(disguised) }),
    ...(traffic.conflicts && { conflicts: traffic.conflicts.map(disguised) }),
    ...(traffic.events && { events: traffic.events.map(disguised) }),
    slowest: traffic.slowest.map(ofRequest),
    largest: traffic.largest.map(ofRequest),
  });
  const ofAuthor = (author: RevisionAuthor): RevisionAuthor => {
    if (author.kind === 'console') return { ...author, operator: nameFor(author.operator) };
    return author.kind === 'client' ? disguised(author) : author;
  };
  const ofEvent = (event: RecordedEvent): RecordedEvent => {
    const { deletion } = event;
    if (!deletion?.stamp) return event;
    return {
      ...event,
      deletion: { ...deletion, stamp: { ...deletion.stamp, author: ofAuthor(deletion.stamp.author) } },
    };
  };
  const nodes = facts.nodes.map((node) => ({
    ...node,
    traffic: node.traffic?.map(clean),
    events: node.events.map(ofEvent),
  }));
  const acts = facts.acts.map((act) => (act.kind === 'clientLimit' ? { ...act, title: 'Change a client limit' } : act));
  return { ...facts, nodes, acts };
}

/** An incident about a client's certificate has the client's name at the end of its key, and in its title and text. */
export function withoutCertificateName<
  One extends Pick<Incident, 'incidentId' | 'clusterId' | 'key' | 'title' | 'text'>,
>(incident: One): One {
  const prefix = `certificates/${incident.clusterId}/`;
  if (!incident.key.startsWith(prefix)) return incident;
  return {
    ...incident,
    key: `${prefix}${incident.incidentId}`,
    title: "A client's certificate needed renewal",
    text: "This bundle does not contain the client's name.",
  };
}
