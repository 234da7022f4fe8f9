/** Puts what an action asks of the hosts' agents into its entry in the audit log. */
import { changingCalls } from '../../hosts/agents/agent-link.ts';
import type { Agents } from '../../hosts/agents/agents.ts';
import type { RunnerContext, Work } from '../runner/change.ts';
import type { ActionPort } from './action-kind.ts';

export function auditedPort({ parts, log }: Work<ActionPort & RunnerContext>): ActionPort {
  const { nodes, faults, store } = parts;
  const call: Agents['call'] = (hostId, name, params) => {
    const send = () => nodes.agents.call(hostId, name, params);
    if (!changingCalls.has(name) || !('nodeId' in params)) return send();
    return log.record(store.getHost(hostId)?.name ?? hostId, `agent: ${name} ${params.nodeId}`, send);
  };
  const agents = { call, stateOf: (hostId: string) => faults.agents.stateOf(hostId) };
  return { ...parts, nodes: { ...nodes, agents }, faults: { ...faults, agents } };
}
