/** Waits until a host's agent answers. */
import { ProgressTimeout } from '../../../../../cluster-node/shared/basics/progress-timeout.ts';
import { raceWithAbort } from '../../../../shared/or-aborted.ts';
import type { AgentState } from '../../../hosts/agents/agent-session.ts';
import type { AgentPool } from '../../../hosts/agents/agents.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';

/** The session reconnects automatically. After this many failures, waiting does not help. */
const HOPELESS_AFTER_LOSSES = 3;

/** Throws FailureError `agentNotReady` with the agent's last error. Call `agents.attach` before. */
export async function waitForAgentReady(
  agents: AgentPool,
  host: { hostId: string; name: string },
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let losses = 0;
  const see = (state: AgentState | null) => {
    if (state?.kind === 'ready') resolve();
    if (state?.kind === 'lost' && ++losses >= HOPELESS_AFTER_LOSSES) reject(notReady(host.name, state));
  };
  const stop = agents.listen({ onState: (hostId, state) => hostId === host.hostId && see(state) });
  // Keep waiting during a connection attempt: if the host is dead, the attempt fails by itself.
  const isSlow = () => agents.stateOf(host.hostId)?.kind === 'connecting';
  const onLate = () => reject(notReady(host.name, agents.stateOf(host.hostId)));
  const patience = new ProgressTimeout(progressTimeoutsMs.start, onLate, { isSlow });
  see(agents.stateOf(host.hostId));
  try {
    await raceWithAbort(promise, signal);
  } finally {
    stop();
    patience.stop();
  }
}

function notReady(host: string, state: AgentState | null): FailureError {
  const why = state?.kind === 'lost' ? failureOf(state.reason) : null;
  return new FailureError(
    {
      ...why,
      kind: 'agentNotReady',
      host,
      message: `The agent on ${host} does not respond${why ? `: ${why.message}` : '.'}`,
      nextStep:
        why?.nextStep ?? 'Check that programs can be run from the home directory on that host, then run this again.',
    },
    { cause: state?.kind === 'lost' ? state.reason : undefined },
  );
}
