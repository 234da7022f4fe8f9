/** The one place that says whether this node may serve clients. */
import { NodeUnavailableError } from '../api/backend/backend.ts';
import type { Ballot } from '../../shared/contract/cluster/ballot.ts';
import type { LogComparison } from '../state/log-comparison.ts';

/** A node that finds nobody to compare with answers serializable reads after this long, as a cluster without quorum does. */
const ALONE_MS = 1500;

export interface ServingGateDeps {
  readonly comparison: Pick<LogComparison, 'standing' | 'follow'>;
  readonly leaderBallot: () => Ballot;
  /** Answers that were held back may leave now. */
  readonly onOpen: () => void;
  /** Called when the gate closes: the waiting calls will get no answer. */
  readonly onShut: () => void;
}

export class ServingGate {
  readonly #deps: ServingGateDeps;
  #isStarting = true;
  #startedAtMs: number | null = null;
  #entry: PromiseWithResolvers<void> | null = null;

  constructor(deps: ServingGateDeps) {
    this.#deps = deps;
  }

  /** Calls are refused. */
  get isShut(): boolean {
    const { standing } = this.#deps.comparison;
    return standing === 'odd' || standing === 'split';
  }

  /** Whether a write may be acknowledged, or a linearizable read answered. Call `poll` when that may have changed. */
  mayAnswer(): boolean {
    const { comparison, leaderBallot } = this.#deps;
    comparison.follow(leaderBallot());
    return comparison.standing === 'agreed';
  }

  /** See NodePort.admission. */
  admission(): Promise<void> | null {
    if (this.isShut) return Promise.reject(new NodeUnavailableError('stopping', false));
    return this.#mustWait() ? (this.#entry ??= Promise.withResolvers()).promise : null;
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    if (nowMs - (this.#startedAtMs ??= nowMs) >= ALONE_MS) this.#isStarting = false;
    this.poll();
  }

  poll(): void {
    if (this.mayAnswer()) {
      this.#isStarting = false;
      this.#deps.onOpen();
    }
    if (this.isShut) {
      this.#deps.onShut();
      this.#entry?.reject(new NodeUnavailableError('stopping', false));
    } else if (this.#mustWait()) return;
    this.#entry?.resolve();
    this.#entry = null;
  }

  #mustWait(): boolean {
    const { standing } = this.#deps.comparison;
    return standing === 'inDoubt' || (standing === 'unconfirmed' && this.#isStarting);
  }
}
