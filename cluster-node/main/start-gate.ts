/** Builds the gate that decides whether to serve clients, based on comparing this node's state with its peers'. */
import type { NodeComponents } from './node-parts.ts';
import type { NodeClientApiBackend } from '../server/clients/client-port.ts';
import { PendingClientCalls } from '../server/clients/pending.ts';
import { ServingGate } from '../server/clients/serving-gate.ts';
import { alarmEvent } from '../server/events/event-text.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { PeerLinks } from '../server/loop/peer-links.ts';
import { DivergenceMonitor } from '../server/state/replica-check.ts';

/** These are built afterwards, from what `startServingGate` returns. */
interface LaterDeps {
  readonly links: () => PeerLinks;
  readonly loop: () => CoreLoop;
  readonly port: () => NodeClientApiBackend;
}

export function startServingGate(parts: NodeComponents, { links, loop, port }: LaterDeps) {
  const { loaded, recovered, eventLog, audit } = parts;
  const check: DivergenceMonitor = new DivergenceMonitor({
    ...parts,
    ...recovered,
    ...loaded.config,
    self: loaded.self.memberSlot,
    links,
    onChange: () => gate.poll(),
    // Nobody may read a state that is known to be wrong.
    onDiverged: (text) => {
      eventLog.record(alarmEvent({ kind: 'stateDiffers', text: `${text}; it will stop and rebuild its state` }));
      port().isStopping = true;
      pending.stop();
      loop().stop();
      parts.onStateDiverged(text, audit.agreedContentUpTo);
    },
  });
  const gate: ServingGate = new ServingGate({
    comparison: check.logs,
    leaderBallot: () => loop().leaderBallot,
    onOpen: () => pending.release(port().machine.appliedUpTo),
    onShut: () => pending.stop(),
  });
  const pending: PendingClientCalls = new PendingClientCalls({
    nowMs: () => performance.now(),
    abandon: (sequence) => loop().submit({ kind: 'abandon', request: port().requestId(sequence) }),
    onWriteFailed: (reason) => parts.meters.tally.onWriteFailed(reason),
    mayAnswer: () => gate.mayAnswer(),
    startRead: (sequence) => loop().submit({ kind: 'read', request: port().requestId(sequence) }),
  });
  return { check, gate, pending };
}
