/** Finds the incident that a command names. */
import { concerns, hasCause, periodAround } from '../../contract/incidents.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { UsageError } from '../context.ts';
import { observedFleet } from '../observed.ts';

export const timeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** There is a `period` if recordings can tell its cause. Throws UsageError. */
export async function findIncident(client: EngineClient, id: string) {
  const { clusters, atUnixMs } = await observedFleet(client);
  const known = await client.incidents.list();
  const incident = known.find(({ incidentId }) => String(incidentId) === id);
  if (incident === undefined) throw new UsageError(`there is no incident "${id}". For a list: \`synod incident list\``);
  const cluster = clusters.find(({ clusterId, nodes }) => concerns(incident, clusterId, nodes));
  const period = cluster &&
    hasCause(incident) && { clusterId: cluster.clusterId, ...periodAround(incident, atUnixMs, known) };
  return { incident, cluster, period };
}
