/**
 * Follows an operator's change of the configuration to its outcome. The core only reports, sooner or later, that a
 * configuration is in force or that it refused the change. One change runs at a time; an outcome that was not seen is
 * `unknown`.
 */
import type { AdminResult } from '../../shared/contract/calls/admin.ts';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { Configuration, ConfigurationChange } from '../../shared/contract/cluster/configuration.ts';
import type { PaxosCoreEvent, PaxosCoreStatus, PaxosCoreInput } from '../../paxos/interface.ts';

type Outcome = AdminResult<'reconfigure'>;
type Verdict = Pick<Outcome, 'outcome' | 'refusal' | 'reason'>;

const busy = (reason: string): Verdict => ({ outcome: 'refused', refusal: 'busy', reason });

export interface ReconfigurerDeps {
  readonly status: () => Pick<PaxosCoreStatus, 'believedLeader'>;
  readonly configuration: () => Configuration;
  readonly submit: (input: PaxosCoreInput) => void;
  /** Returns the function that stops listening. */
  readonly onEvent: (listener: (event: PaxosCoreEvent) => void) => () => void;
  readonly nameOf: (member: MemberSlot) => string;
}

export class Reconfigurer {
  readonly #deps: ReconfigurerDeps;
  #isInProgress = false;

  constructor(deps: ReconfigurerDeps) {
    this.#deps = deps;
  }

  async change(change: ConfigurationChange, timeoutMs: number): Promise<Outcome> {
    if (this.#isInProgress) return this.#outcome(busy('another configuration change is in progress on this node'));
    this.#isInProgress = true;
    try {
      return await this.#follow(change, timeoutMs);
    } finally {
      this.#isInProgress = false;
    }
  }

  #follow(change: ConfigurationChange, timeoutMs: number): Promise<Outcome> {
    const { submit, onEvent, configuration } = this.#deps;
    const before = configuration().configId;
    return new Promise((resolve) => {
      const finish = (verdict: Verdict) => {
        clearTimeout(timer);
        stopListening();
        resolve(this.#outcome(verdict));
      };
      const late = `it was not decided within ${timeoutMs} ms but may still take effect; check the configuration before trying again`;
      const timer = setTimeout(() => finish({ outcome: 'unknown', reason: late }), timeoutMs);
      const stopListening = onEvent((event) => {
        if (event.kind === 'reconfigureRefused' && event.change === change) {
          const { refusal, reason } = event;
          finish(
            refusal === 'leadershipLost' ? { outcome: 'unknown', reason } : { outcome: 'refused', refusal, reason },
          );
        }
        if (event.kind !== 'configurationChanged' || event.configuration.configId !== before + 1) return;
        if (isResultOf(change, event.configuration))
          finish({ outcome: 'changed', reason: `configuration ${before + 1} is in force` });
        else finish(busy(`another change was decided first, as configuration ${before + 1}`));
      });
      submit({ kind: 'reconfigure', change });
    });
  }

  #outcome(verdict: Verdict): Outcome {
    const { status, configuration } = this.#deps;
    return { ...verdict, believedLeader: status().believedLeader, configuration: configuration() };
  }
}

/** Whether this configuration shows what the change asked for. */
function isResultOf(change: ConfigurationChange, { members, quorumSizes }: Configuration): boolean {
  switch (change.kind) {
    case 'addLearner':
      return members.some(({ nodeId, role }) => nodeId === change.member.nodeId && role === 'learner');
    case 'promote':
      return members.some(({ memberSlot, role }) => memberSlot === change.memberSlot && role === 'voter');
    case 'remove':
      return !members.some(({ memberSlot }) => memberSlot === change.memberSlot);
    case 'setQuorums':
      return JSON.stringify(quorumSizes) === JSON.stringify(change.quorumSizes);
  }
}
