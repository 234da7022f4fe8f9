/** Why a call to an agent failed. */
import type { ExitReason } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import type { AgentErrorKind } from '../../../contract/model/failure-kinds.ts';
import { type Remedy } from '../../../contract/model/remedies.ts';

export interface AgentErrorFacts {
  readonly kind: AgentErrorKind;
  readonly host: string;
  /** The call for display: "synod-node agent: stop n-ab12cd34". */
  readonly command: string;
  readonly message: string;
  readonly nextStep: string;
  readonly remedies?: readonly Remedy[] | undefined;
  readonly exitReason?: ExitReason | undefined;
  /** true: the call may have taken effect, so the caller must check. */
  readonly outcomeUnknown: boolean;
}

/** Has the fields of a Failure, so `failureOf` can read them. */
export class AgentError extends Error {
  readonly kind: AgentErrorKind;
  readonly host: string;
  readonly command: string;
  readonly nextStep: string;
  readonly remedies: readonly Remedy[] | undefined;
  readonly exitReason: ExitReason | undefined;
  readonly outcomeUnknown: boolean;

  constructor(facts: AgentErrorFacts, options?: ErrorOptions) {
    super(facts.message, options);
    this.name = 'AgentError';
    this.kind = facts.kind;
    this.host = facts.host;
    this.command = facts.command;
    this.nextStep = facts.nextStep;
    this.remedies = facts.remedies;
    this.exitReason = facts.exitReason;
    this.outcomeUnknown = facts.outcomeUnknown;
  }
}

/** True if the failed call may have taken effect. */
export function isOutcomeUnknown(error: unknown): boolean {
  return error instanceof AgentError && error.outcomeUnknown;
}
