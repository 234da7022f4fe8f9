/** Asks the hosts which parts of their flight records may hold an incident. */
import type { FlightRecordSummary } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { adviceText, failureAsAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { clockOffsetMs } from './recordings.ts';

/** On the engine's clock. */
export interface NodeFlightRecordSummary extends Omit<FlightRecordSummary, 'nextUnixMs'> {
  readonly nodeId: string;
  readonly name: string;
  /** Why the record could not be read. null: it was read. */
  problem: string | null;
}

export function summarizeFlightRecords(
  deps: HostContext,
  clusterId: string,
  period: Period,
): Promise<NodeFlightRecordSummary[]> {
  return Promise.all(deps.store.listMembers(clusterId).map((member) => surveyNode(deps, member, period)));
}

async function surveyNode(deps: HostContext, member: StoredMember, period: Period): Promise<NodeFlightRecordSummary> {
  const { nodeId, name, hostId } = member;
  const found: NodeFlightRecordSummary = { nodeId, name, recorded: [], transitions: [], summarized: [], problem: null };
  try {
    const offsetMs = await clockOffsetMs(deps, hostId);
    const asked = { nodeId, ...shifted(period, offsetMs) };
    for (let next: number | null = asked.fromUnixMs; next !== null;) {
      const page: FlightRecordSummary = await deps.agents.call(hostId, 'recordSurvey', { ...asked, fromUnixMs: next });
      for (const list of ['recorded', 'transitions', 'summarized'] as const)
        found[list].push(...page[list].map((one) => shifted(one, -offsetMs)));
      next = page.nextUnixMs !== null && page.nextUnixMs > next ? page.nextUnixMs : null;
    }
  } catch (error) {
    found.problem = adviceText(failureAsAdvice(failureOf(error, { host: deps.store.getHost(hostId)?.name ?? hostId })));
  }
  return found;
}

const shifted = ({ fromUnixMs, toUnixMs }: Period, ms: number) => ({
  fromUnixMs: fromUnixMs + ms,
  toUnixMs: toUnixMs + ms,
});
