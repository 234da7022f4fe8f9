/** The channel over which the engine's real `Agents` talk to a simulated agent, in lines of JSON. */
import { Readable, Writable } from 'node:stream';
import { VERSION } from '../../../../cluster-node/shared/basics/version.ts';
import {
  AGENT_PROTOCOL_VERSION,
  type AgentCall,
  type AgentMessage,
  agentCalls,
  agentRequestSchema,
} from '../../../../cluster-node/shared/contract/calls/agent.ts';
import type { InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import { CallFailedError } from '../../../../cluster-node/programs/supervisor/socket-call.ts';
import type { AgentChannel } from '../../../../electron/engine/hosts/agents/agent-link.ts';
import { SimulatedAgent } from './agent.ts';
import type { Keeper } from './keeper.ts';

export interface ChannelOptions {
  readonly place: InstallMode;
  /** False once the console is dead. The agent then ends, as it does with its SSH session. */
  readonly isAlive: () => boolean;
  /** Whether SSH gets through now. Once a line is lost, the channel stays silent. Default: the host is reachable. */
  readonly carries?: () => boolean;
  /** Runs what the console does with a line, as that console. */
  readonly asConsole?: (receive: () => void) => void;
  /** How long a line takes. Default: 1 ms. Lines keep their order. */
  readonly delayMs?: (call: AgentCall | null) => number;
  /** Is told of each request as it leaves the console. */
  readonly onCall?: (call: AgentCall) => void;
  /** Default: a second. */
  readonly sampleEveryMs?: number;
}

export function openAgentChannel(
  scheduler: VirtualTimeScheduler,
  keeper: Keeper,
  options: ChannelOptions,
): AgentChannel {
  const { machine, powerCuts } = keeper;
  const { isAlive, carries = () => machine.isReachable, asConsole = (receive) => receive() } = options;
  const { delayMs = () => 1, sampleEveryMs = 1000 } = options;
  const agent = new SimulatedAgent(keeper, options.place);
  const [stdout, stderr] = [new Readable({ read() {} }), new Readable({ read() {} })];
  let isBroken = false;
  const isOpen = () => !(isBroken ||= !(machine.isUp && keeper.powerCuts === powerCuts && carries()));
  const direction = () => {
    const underWay: (() => void)[] = [];
    let lastArrivalMs = 0;
    return (call: AgentCall | null, arrive: () => void) => {
      lastArrivalMs = Math.max(lastArrivalMs, scheduler.nowMs + delayMs(call));
      underWay.push(arrive);
      scheduler.after(lastArrivalMs - scheduler.nowMs, () => isOpen() && underWay.shift()?.());
    };
  };
  const [toHost, toConsole] = [direction(), direction()];
  const isHeard = () => isAlive() && !stdout.destroyed;

  const send = (messages: readonly AgentMessage[], call: AgentCall | null = null) => {
    const text = messages.map((message) => `${JSON.stringify(message)}\n`).join('');
    toConsole(call, () => isHeard() && asConsole(() => stdout.push(text)));
  };
  const answer = async (id: number, call: AgentCall, given: unknown) => {
    try {
      const result = await agent.call(call, agentCalls[call].params.parse(given));
      send([{ kind: 'reply', id, ok: true, result }], call);
    } catch (error) {
      if (error instanceof CallFailedError)
        return send([{ kind: 'reply', id, ok: false, error: error.callError }], call);
      scheduler.after(0, () => {
        throw error;
      });
    }
  };
  const sample = () => {
    if (!isOpen() || !isHeard()) return;
    send(agent.round());
    scheduler.after(sampleEveryMs, sample);
  };
  const stdin = new Writable({
    decodeStrings: false,
    write(line: string, _encoding, done) {
      const request = agentRequestSchema.parse(JSON.parse(line));
      const call = request.call as AgentCall;
      if (isAlive()) options.onCall?.(call);
      // A request that has left the console is carried out even if the console dies.
      if (isAlive()) toHost(call, () => void answer(request.id, call, request.params));
      done();
    },
  });
  send([{ kind: 'hello', protocolVersion: AGENT_PROTOCOL_VERSION, version: VERSION, hostname: machine.name, pid: 1 }]);
  scheduler.after(1, sample);
  return { stdin, stdout, stderr };
}
