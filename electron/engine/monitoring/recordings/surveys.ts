/** Asks the hosts which parts of their flight records may hold an incident. */
import type { FlightRecordSummary } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { adviceText } from '../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { clockOffsetMs, flightRecordProblemOf } from './recordings.ts';

/** On the engine's clock. */
export interface NodeFlightRecordSummary extends Omit<FlightRecordSummary, 'nextUnixMs'> {
  readonly nodeId: string;
  readonly name: string;
  /** The agent is of 0.4.0 or earlier, so it reports no transitions. */
  isOldAgent: boolean;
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
  const found: NodeFlightRecordSummary = {
    nodeId,
    name,
    recorded: [],
    transitions: [],
    summarized: [],
    isOldAgent: false,
    problem: null,
  };
  try {
    const offsetMs = await clockOffsetMs(deps, hostId);
    const asked = { nodeId, ...shifted(period, offsetMs) };
    for (let next: number | null = asked.fromUnixMs; next !== null; ) {
      const page: FlightRecordSummary = await deps.agents
        .call(hostId, 'recordSurvey', { ...asked, fromUnixMs: next })
        .catch((error: unknown) => {
          found.isOldAgent = error instanceof AgentError && error.kind === 'badRequest';
          if (!found.isOldAgent) throw error;
          return surveyOfOldAgent(deps, member, asked);
        });
      for (const list of ['recorded', 'transitions', 'summarized'] as const)
        found[list].push(...page[list].map((one) => shifted(one, -offsetMs)));
      next = page.nextUnixMs !== null && page.nextUnixMs > next ? page.nextUnixMs : null;
    }
  } catch (error) {
    found.problem = adviceText(flightRecordProblemOf(error, deps.store.getHost(hostId)?.name ?? hostId));
  }
  return found;
}

/** The answer for an empty period has the first sample after it, which shows where the record begins. */
async function surveyOfOldAgent({ agents }: HostContext, { hostId, nodeId }: StoredMember, period: Period) {
  const { fromUnixMs, toUnixMs } = period;
  const { samples } = await agents.call(hostId, 'recording', { nodeId, fromUnixMs, toUnixMs: fromUnixMs });
  const recorded = samples.slice(0, 1).map(([atUnixMs, [spanMs]]) => ({ fromUnixMs: atUnixMs - spanMs, toUnixMs }));
  return { recorded, transitions: [], summarized: [], nextUnixMs: null };
}

const shifted = ({ fromUnixMs, toUnixMs }: Period, ms: number) => ({
  fromUnixMs: fromUnixMs + ms,
  toUnixMs: toUnixMs + ms,
});
