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

interface GlanceDeps {
  readonly agents: Pick<AgentPool, 'call'>;
  readonly observations: Pick<ObservationStore, 'takeGlance'>;
  readonly clock: () => number;
}

interface PlacedNode {
  readonly hostId: string;
  readonly nodeId: string;
}

export function pollBriefSamples(nodes: readonly PlacedNode[], deps: GlanceDeps, ended: AbortSignal): void {
  // A node that is down does not answer. Its samples say so.
  for (const node of nodes) glanceAtNode(node, deps, ended).catch(() => undefined);
}

async function glanceAtNode({ hostId, nodeId }: PlacedNode, deps: GlanceDeps, ended: AbortSignal): Promise<void> {
  for (let glances = 0; glances < MAX_GLANCES; glances++) {
    const askedAtUnixMs = deps.clock();
    deps.observations.takeGlance(await deps.agents.call(hostId, 'glance', { nodeId }), askedAtUnixMs);
    await pause(PAUSE_MS, undefined, { signal: ended });
  }
}
