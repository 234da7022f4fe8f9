/**
 * Asks nodes for their state between two samples. Most of what an operation waits for, such as an election, takes a
 * fraction of the second until the next sample.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { ObservationStore } from './observations.ts';

const PAUSE_MS = 120;
/** Stop polling after this many polls. For a wait that long, the regular samples are frequent enough. */
const MAX_GLANCES = 16;

interface GlanceParts {
  readonly agents: Pick<AgentPool, 'call'>;
  readonly observations: Pick<ObservationStore, 'takeGlance'>;
  readonly clock: () => number;
}

interface PlacedNode {
  readonly hostId: string;
  readonly nodeId: string;
}

export function pollBriefSamples(nodes: readonly PlacedNode[], parts: GlanceParts, ended: AbortSignal): void {
  // A node that is down or of an earlier release does not answer. Its samples say so.
  for (const node of nodes) glanceAtNode(node, parts, ended).catch(() => undefined);
}

async function glanceAtNode({ hostId, nodeId }: PlacedNode, parts: GlanceParts, ended: AbortSignal): Promise<void> {
  for (let glances = 0; glances < MAX_GLANCES; glances++) {
    const askedAtUnixMs = parts.clock();
    parts.observations.takeGlance(await parts.agents.call(hostId, 'glance', { nodeId }), askedAtUnixMs);
    await pause(PAUSE_MS, undefined, { signal: ended });
  }
}
